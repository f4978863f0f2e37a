/// How much of a namespace a region stores for each destination that has not received it.
public struct ReplicationBacklogLimit: Codable, Hashable, Sendable {
  /// What happens at the limit.
  public enum Action: String, PolicyWord, Hashable, Sendable {
    /// Producers are disconnected and refused until the backlog shrinks.
    case hold
    /// The oldest messages are never replicated, and both regions record a gap.
    case drop
  }

  /// The smallest size limit. A smaller number is probably missing its unit.
  public static let minimumBytes: Int64 = 1 << 20
  /// The valid age limits. A topic that moves between brokers can exceed a shorter one.
  public static let secondsRange: ClosedRange<Int64> = 10...Int64(Int32.max)

  /// The size of the backlog over all topics; nil for no size limit.
  public var maxBytes: Int64?
  /// The age of the oldest unreplicated message; nil for no age limit.
  public var maxAgeSeconds: Int64?
  /// What happens when either limit is reached.
  public var action: Action

  /// A limit on size, age or both.
  public init(maxBytes: Int64? = nil, maxAgeSeconds: Int64? = nil, action: Action) {
    (self.maxBytes, self.maxAgeSeconds, self.action) = (maxBytes, maxAgeSeconds, action)
  }
}

extension ReplicationBacklogLimit: SelfChecking {
  package func check() throws(PolicyError) {
    func invalid(_ why: String) -> PolicyError {
      PolicyError(.preconditionFailed, "Invalid replication backlog limit: \(why)")
    }
    guard maxBytes != nil || maxAgeSeconds != nil else { throw invalid("expected maxBytes, maxAgeSeconds or both") }
    if let maxBytes, maxBytes < Self.minimumBytes {
      throw invalid("the size is \(maxBytes) bytes, expected at least 1M")
    }
    if let maxAgeSeconds, !Self.secondsRange.contains(maxAgeSeconds) {
      throw invalid(
        "the age is \(maxAgeSeconds) seconds, expected \(Self.secondsRange.lowerBound) to \(Self.secondsRange.upperBound)"
      )
    }
  }
}
