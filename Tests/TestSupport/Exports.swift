@_exported import SimulatedStore
