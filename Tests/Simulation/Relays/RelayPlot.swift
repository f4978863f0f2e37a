/// What happens in a ``RelayScenario``. `Tools/simulate/mistakes.py` relies on the order.
enum RelayPlot: String, CaseIterable {
  // Drills, which set a trap before the faults begin.
  case barrier, savedNotes, detour, hubOnly, latePolicy, staleGrant, pin, deletedTopic
  case restoredOrigin, restoredReceiver, partialHolders, standby, chainless, wrongSurvivor
  // Changes during the faults.
  case faultsOnly, linkDown, upgrade, newTopology, residency, newDestination, lostOrigin, refill

  init(seed: UInt64) { self = Self.allCases[Int(seed / 4 % UInt64(Self.allCases.count))] }

  /// Gives the mesh what the plot needs.
  func adjust(_ shape: inout MeshShape, _ dice: Dice) {
    switch self {
    case .barrier, .detour, .staleGrant, .pin, .restoredOrigin, .partialHolders, .standby, .chainless, .wrongSurvivor:
      shape.arrange(.full, count: 3)
    case .savedNotes: shape.arrange(.ring, count: 4)
    case .hubOnly, .latePolicy, .deletedTopic, .restoredReceiver:
      shape.arrange(dice.pick([.hub, .chain]), count: dice.pick([3, 3, 4]))
    case .upgrade: shape.arrange(.full, count: dice.pick([3, 3, 4]))
    case .linkDown: if shape.layout != .ring { shape.arrange(.full, count: min(4, shape.regions.count)) }
    case .faultsOnly, .newTopology, .residency, .newDestination, .lostOrigin, .refill: break
    }
    switch self {
    case .detour, .hubOnly, .pin: (shape.keepsEverything, shape.entriesPerLedger) = (false, 3)
    case .restoredOrigin, .restoredReceiver: (shape.keepsEverything, shape.entriesPerLedger) = (true, 50_000)
    case .latePolicy, .staleGrant, .deletedTopic, .partialHolders, .standby, .chainless, .wrongSurvivor, .refill:
      shape.keepsEverything = true
    default: break
    }
  }
}
