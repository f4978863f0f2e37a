import Access
import Catalog
import Telemetry

/// How much of a broker one client may take up.
extension ClientSession {
  func take(_ seat: ConnectionLimit.Seat) throws(BrokerError) {
    let (most, counter, words) = seat.rule(in: broker.configuration)
    guard most > 0, !seats.contains(seat) else { return }
    guard broker.limits.take(seat, of: most) else {
      counter.reached()
      throw BrokerError(.notAllowed, "Reached the maximum number of connections\(words) (\(most))")
    }
    seats.insert(seat)
  }

  /// Throws unless there is room for one more producer or consumer. A link is not asked: it carries the topics of all.
  func requireRoom(for permission: Permission) throws {
    let (count, most, counter): (Int, Int, Limit) =
      permission.action == .consume
      ? (consumers.count, broker.configuration.maxConsumersPerConnection, .consumers)
      : (producers.count, broker.configuration.maxProducersPerConnection, .producers)
    guard most == 0 || count < most else {
      counter.reached()
      throw BrokerError(.notAllowed, "Reached the maximum number of \(counter) on one connection (\(most))")
    }
    guard broker.configuration.brokerMaxConnectionsPerTenant > 0, let tenant = permission.tenant else { return }
    // Nobody may use up the seats of another tenant.
    try require(permission)
    if broker.policies.cachedTenant(tenant) != nil { try take(.tenant(tenant)) }
  }
}
