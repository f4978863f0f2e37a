import Synchronization

/// The limits that keep one client from harming others. A process counts how often each has refused something.
public enum Limit: CaseIterable, Sendable {
  case pendingConnections, handshakes, greetingTime, greetingBytes
  case connections, connectionsOfAddress, connectionsOfRole, connectionsOfTenant
  case producers, consumers, lookups, slowReader, stalledFrame
  case watchers, watchedPatterns
  case frameSize, texts, metadataSize, batchCount, uncompressedSize
  case httpConnections, httpHead, httpBody, httpTime, jsonDepth

  /// The name of the counter, whose label `limit` is the case.
  public static let metric = "meridian_limit_refusals_total"
  private static let counts = Mutex<[Limit: Int]>([:])

  /// Since the process started.
  public var refusals: Int { Self.counts.withLock { $0[self, default: 0] } }

  /// Counts one refusal.
  public func reached() { Self.counts.withLock { $0[self, default: 0] += 1 } }
}
