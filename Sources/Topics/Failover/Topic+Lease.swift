import Catalog
import EventLoops
import Telemetry
import TopicLog

extension Topic {
  /// Makes the stored record say whether the topic needs a lease. Throws ``BrokerError``.
  package func saveLeaseMark() async throws {
    do {
      try await log.saveLeaseMark { [lease] in lease.terms.needsLease }
    } catch {
      throw BrokerError.notReady("Failed to save the required features of topic \(name): \(error)")
    }
  }

  /// The terms of ``lease`` have changed, or it has returned after a lapse. On the topic's loop.
  package func leaseChanged() {
    // A closing topic still releases receipts.
    quorum?.leaseChanged()
    guard state != .closed else { return }
    // What a standby has confirmed without a vote counts once it has one again.
    if lease.terms.needsLease, lease.terms.permit == nil { inbound.repeatWatermarks() }
    if lease.terms.needsLease != log.hasLeaseMark {
      Task(on: eventLoop) { await logger.attempt("save the topic's required features") { try await saveLeaseMark() } }
    }
  }
}
