/// The state of a topic's compaction (Pulsar's `LongRunningProcessStatus`).
public struct CompactionStatus: Codable, Hashable, Sendable {
  /// Where the last compaction stands.
  public enum State: String, Codable, Sendable {
    case notRun = "NOT_RUN"
    case running = "RUNNING"
    case success = "SUCCESS"
    case error = "ERROR"
  }

  /// Where the last compaction stands.
  public var status: State
  /// Why it failed; otherwise empty.
  public var lastError: String

  /// Creates a status.
  public init(_ status: State, lastError: String = "") {
    self.status = status
    self.lastError = lastError
  }

  /// The status of a partitioned topic: running while any partition is, otherwise failed if any has failed.
  public init(ofPartitions partitions: [CompactionStatus]) {
    let order: [State] = [.running, .error, .success]
    self = order.lazy.compactMap { state in partitions.first { $0.status == state } }.first ?? Self(.notRun)
  }
}
