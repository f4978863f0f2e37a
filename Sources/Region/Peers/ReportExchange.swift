import Access
import Broker
import Catalog
import EventLoops
import GeoReplication
import LinkWire
import MeshHealth
import Telemetry

/// Exchanges lag reports over links. Both the request and the reply carry reports, so a one-way link informs both ends.
final class ReportExchange: Sendable {
  private struct State {
    var own: (status: RegionStatus, at: NIODeadline)?
    /// The regions with a request in flight.
    var pending: Set<String> = []
    var failures: [String: (channel: ObjectIdentifier, at: NIODeadline)] = [:]
    /// Counts the messages sent to each region.
    var turns: [String: Int] = [:]
  }

  /// The oldest own status that a reply uses. It is normally renewed sooner.
  private static let reuseLimit: TimeAmount = .seconds(4)
  private static let backoff: TimeAmount = .seconds(3)

  private let broker: Broker
  private let book: NIOLockedValueBox<ReportBook>
  private let logger: Logger
  private let codings: StatusCodings = StatusCodings()
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(of broker: Broker, book: NIOLockedValueBox<ReportBook>, logger: Logger) {
    (self.broker, self.book, self.logger) = (broker, book, logger)
  }

  /// Sets the status that is sent from now on.
  func update(_ status: RegionStatus) { state.withLockedValue { $0.own = (status.forOtherRegions, .now()) } }

  /// Answers the reports of other regions.
  /// - Parameter refresh: builds a new status and passes it to ``update(_:)``.
  func listen(refresh: @escaping @Sendable () async -> RegionStatus) {
    broker.linkInbox.register(LinkLagReports.self) { [self] message, sender in
      let reports = try message.statuses(from: sender.region, transitMs: 0, codings: codings)
      try admit(sender, reports.first?.status)
      let origin = OriginID(region: sender.region, incarnation: sender.incarnation)
      book.withLockedValue { $0.receive(reports, from: origin, now: .now) }
      if state.withLockedValue({ $0.own.map { NIODeadline.now() - $0.at > Self.reuseLimit } ?? true }) {
        _ = await refresh()
      }
      // The sender adds the time of the round trip.
      return try self.message(for: sender.region, addsTransit: false)
    }
  }

  /// Whether the region at the other end can be expected to report.
  func expectsReport(over channel: LinkChannel) -> Bool {
    channel.capabilities.supports(.lagReports)
      && state.withLockedValue { $0.failures[channel.remote]?.channel != ObjectIdentifier(channel) }
  }

  /// Starts an exchange unless one is in flight. It does not wait, so a slow link delays no other.
  func send(over channel: LinkChannel, on loop: any EventLoop) {
    guard channel.capabilities.supports(.lagReports), let incarnation = channel.remoteIncarnation else { return }
    let (remote, id) = (channel.remote, ObjectIdentifier(channel))
    let isDue = state.withLockedValue { state in
      if let failure = state.failures[remote], failure.channel == id, NIODeadline.now() - failure.at < Self.backoff {
        return false
      }
      return state.pending.insert(remote).inserted
    }
    guard isDue else { return }
    Task(on: loop) { [self] in
      defer { state.withLockedValue { _ = $0.pending.remove(remote) } }
      do {
        let start = NIODeadline.now()
        let reply = try await channel.request(message(for: remote, addsTransit: true))
        let reports = try reply.statuses(
          from: remote, transitMs: (NIODeadline.now() - start).nanoseconds / 1_000_000, codings: codings)
        book.withLockedValue {
          $0.receive(reports, from: OriginID(region: remote, incarnation: incarnation), now: .now)
        }
        state.withLockedValue { $0.failures[remote] = nil }
      } catch {
        state.withLockedValue { $0.failures[remote] = (id, .now()) }
        logger.debug("failed to exchange lag reports", metadata: ["region": "\(remote)", "reason": "\(error)"])
      }
    }
  }

  private func message(for remote: String, addsTransit: Bool) throws -> LinkLagReports {
    let (own, turn) = state.withLockedValue { state in
      state.turns[remote, default: 0] += 1
      return (state.own, state.turns[remote, default: 0])
    }
    guard let own else { return LinkLagReports() }

    let roundTripMs = own.status.report.links.first { $0.to == remote }?.rttMs ?? 0
    return try LinkLagReports(
      own: RelayedStatus(
        status: own.status, ageMs: (NIODeadline.now() - own.at).nanoseconds / 1_000_000, via: own.status.region),

      others: book.withLockedValue { $0.contents(now: .now).statuses }.filter { $0.status.region != remote },
      transitMs: addsTransit ? Int64(roundTripMs.rounded(.up)) : 0, turn: turn, codings: codings)
  }

  /// Throws unless the sender is a cluster that is registered here, or may replicate into a namespace here.
  private func admit(_ sender: LinkSender, _ status: RegionStatus?) throws {
    let (policies, doorkeeper) = (broker.policies, broker.configuration.doorkeeper)
    guard policies.cachedCluster(sender.region) == nil, doorkeeper.guards(.replicate) else { return }
    let mayReplicate = (status?.namespaces ?? []).contains { state in
      guard state.destinations.contains(policies.localCluster), let name = try? NamespaceName(state.namespace),
        policies.cachedPolicies(for: name) != nil
      else { return false }
      return (try? doorkeeper.require(Permission(.replicate, name), of: sender.principal, by: policies)) != nil
    }
    guard mayReplicate else {
      throw BrokerError(
        .unauthorized, "Region \(policies.localCluster) does not accept lag reports from \(sender.region)")
    }
  }
}
