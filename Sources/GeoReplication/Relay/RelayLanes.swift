import Access
import Catalog
import EventLoops
import TopicLog
import Topics

/// The lanes of one topic: one for each origin and neighbor that a grant or an order connects. Confined to the topic's loop.
final class RelayLanes {
  /// What a destination has answered.
  private struct Check {
    var marksVersion: Int64?
    var orderID: Int64?
  }

  private(set) var all: [RelayLane] = []
  private let topic: Topic
  private let service: ReplicationService
  private var saved: [RelayRoute: RelayPlace]
  private var checks: [String: Check] = [:]

  init(of topic: Topic, service: ReplicationService, saved: [RelayRoute: RelayPlace]) {
    (self.topic, self.service, self.saved) = (topic, service, saved)
  }

  func lanes(to region: String) -> [RelayLane] { all.filter { $0.route.destination == region } }

  /// Starts and stops lanes, and tells each what the table says.
  func update(_ rules: RelayRules, _ table: RelayTable, now: NIODeadline, onOffer: @escaping (String) -> Void) {
    let origins: [OriginKey] = Set(topic.watermarks.keys).union(table.grants.keys).sorted {
      ($0.region, $0.incarnation) < ($1.region, $1.incarnation)
    }
    var current: [String: UInt64] = rules.order == nil ? [:] : service.remoteIncarnations
    current[rules.local.region] = rules.local.incarnation
    var unused: [RelayRoute: RelayLane] = Dictionary(uniqueKeysWithValues: all.map { ($0.route, $0) })
    var next: [RelayLane] = []
    for destination in rules.neighbors {
      let isPaused: Bool = service.policies.cachedPauses.pause(of: topic.name, to: destination) != nil
      for origin in origins where origin != rules.local || topic.restoredThrough != nil {
        let latest: UInt64? = current[origin.region] ?? table.marks[origin.region]?.region.incarnation
        let isReplaced: Bool = latest ?? origin.incarnation != origin.incarnation
        guard
          var permit = rules.permit(for: origin, to: destination, grant: table.grants[origin], isReplaced: isReplaced)
        else { continue }
        if isPaused { permit.pausedBy = rules.local.region }
        let route: RelayRoute = RelayRoute(origin: origin, destination: destination)
        let lane: RelayLane = unused.removeValue(forKey: route) ?? makeLane(route, permit) { onOffer(destination) }
        lane.update(permit, marks: table.marks[destination], now: now)
        next.append(lane)
      }
    }
    for lane in all where unused[lane.route] != nil { lane.stop() }
    (all, saved) = (next, [:])
  }

  private func makeLane(_ route: RelayRoute, _ permit: RelayPermit, onOffer: @escaping () -> Void) -> RelayLane {
    let state: RelayLaneState = RelayLaneState(
      origin: route.origin, destination: route.destination, place: saved[route] ?? RelayPlace(), permit: permit)
    return RelayLane(state, of: topic, configuration: service.configuration, onOffer: onOffer)
  }

  // MARK: Exchanges

  /// Whether the destination must be asked, because it may have lost what the lane takes for delivered.
  func needsCheck(_ lane: RelayLane, _ table: RelayTable) -> Bool {
    let (check, place): (Check?, RelayPlace) = (checks[lane.route.destination], lane.state.place)
    if lane.state.permit.orderID != 0, check?.orderID != lane.state.permit.orderID { return true }
    guard let marks = table.marks[lane.route.destination], marks.version != check?.marksVersion else { return false }
    return marks.region.incarnation != place.incarnation
      || marks.watermark(of: lane.route.origin).position < place.delivered.position
  }

  /// Whether the destination has answered under the lane's order.
  func isChecked(_ lane: RelayLane) -> Bool { checks[lane.route.destination]?.orderID == lane.state.permit.orderID }

  func checked(_ region: String, _ table: RelayTable, orderID: Int64) {
    checks[region] = Check(marksVersion: table.marks[region]?.version, orderID: orderID)
  }

  func demand(on region: String, _ table: RelayTable) -> RelayNeighbor.Demand {
    lanes(to: region).map { lane -> RelayNeighbor.Demand in
      // As with a direct link, the topic is created at once. The origin cannot unload it before it has heard from the region.
      let permit: RelayPermit = lane.state.permit
      let isUnheard: Bool = permit.isOnlyPath && permit.terms != nil && !permit.isDenied && table.marks[region] == nil
      if isUnheard || lane.awaitsRewind { return .create }
      return switch lane.state.halt {
      case .denied: .nothing
      case .offering, .barrier, .awaitingOrigin: .create
      case .awaitingGrant, .diverged, .paused, .undecided, nil:
        lane.state.isCaughtUp && !needsCheck(lane, table) ? .nothing : .load
      }
    }.max() ?? .nothing
  }

  // MARK: Saving

  var places: [RelayRoute: RelayPlace] { Dictionary(uniqueKeysWithValues: all.map { ($0.route, $0.state.place) }) }

  /// The position after which the log must be kept. Nobody else could send what a lane on the only path has yet to send.
  func pin(end: Position, limit: Int64) -> Position {
    all.filter { $0.state.permit.isOnlyPath || $0.backlogBytes <= limit }.map(\.state.place.scan.read).reduce(end, min)
  }
}
