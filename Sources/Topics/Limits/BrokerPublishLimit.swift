import EventLoops
import Subscriptions

/// The limit on everything that is published to a broker (`brokerPublisherThrottlingMaxMessageRate`,
/// `brokerPublisherThrottlingMaxByteRate`), shared by the connections of all loops.
package final class BrokerPublishLimit: Sendable {
  private let limit: NIOLockedValueBox<RateLimit>
  private let isLimited: ManagedAtomic<Bool> = ManagedAtomic(false)

  /// 0 means no limit.
  package init(messages: Int, bytes: Int64) {
    limit = NIOLockedValueBox(RateLimit(messages: 0, bytes: 0, now: .now()))
    set(messages: messages, bytes: bytes)
  }

  /// Whether anything is limited. Takes no lock.
  package var isActive: Bool { isLimited.load(ordering: .relaxed) }

  package func set(messages: Int, bytes: Int64) {
    limit.withLockedValue { limit in
      limit = RateLimit(messages: Double(messages), bytes: Double(bytes), now: .now())
      isLimited.store(!limit.isUnlimited, ordering: .relaxed)
    }
  }

  /// Counts what a connection read.
  /// - Returns: how long it is not to read on.
  package func take(messages: Int, bytes: Int) -> TimeAmount {
    limit.withLockedValue { limit in
      let now = NIODeadline.now()
      limit.take(messages: messages, bytes: bytes, now: now)
      return limit.wait(now: now)
    }
  }

  /// How long nobody is to read on.
  package var wait: TimeAmount { limit.withLockedValue { $0.wait(now: .now()) } }
}
