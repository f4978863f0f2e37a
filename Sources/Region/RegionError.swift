/// Why a process of a region cannot be configured or started.
public struct RegionError: Error, CustomStringConvertible, Sendable, Equatable {
  /// One sentence: what, where, what to do.
  public let description: String

  init(_ description: String) { self.description = description }
}
