import EventLoops
import Telemetry

/// What a broker has done since its start, for metrics.
package struct BrokerCounts: Sendable {
  /// One kind of request.
  package struct Requests: Sendable {
    package var pending = 0
    package var failed = 0
    /// Of those that succeeded.
    package var times = LatencyHistogram()
  }

  package var connectionsOpened = 0
  package var connectionsAccepted = 0
  package var connectionsRefused = 0
  package var lookups = Requests()
  package var topicLoads = Requests()
}

/// Counts a broker's connections and requests. Thread-safe.
package final class BrokerCounters: Sendable {
  private let counts: NIOLockedValueBox<BrokerCounts> = NIOLockedValueBox(BrokerCounts())

  package var current: BrokerCounts { counts.withLockedValue { $0 } }

  func count(_ event: WritableKeyPath<BrokerCounts, Int>) { counts.withLockedValue { $0[keyPath: event] += 1 } }

  func counting<Value>(_ kind: WritableKeyPath<BrokerCounts, BrokerCounts.Requests>, _ body: () async throws -> Value)
    async throws -> Value
  {
    let start = NIODeadline.now()
    counts.withLockedValue { $0[keyPath: kind].pending += 1 }
    defer { counts.withLockedValue { $0[keyPath: kind].pending -= 1 } }
    do {
      let value = try await body()
      counts.withLockedValue { $0[keyPath: kind].times.record(nanoseconds: (NIODeadline.now() - start).nanoseconds) }
      return value
    } catch {
      counts.withLockedValue { $0[keyPath: kind].failed += 1 }
      throw error
    }
  }
}
