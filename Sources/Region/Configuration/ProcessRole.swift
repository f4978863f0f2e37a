/// What a process can be that is set up by a configuration file.
public enum ProcessRole: String, CaseIterable, Sendable {
  /// A region in one process.
  case standalone
  /// The broker of a region.
  case broker
  /// One bookie.
  case bookie
}
