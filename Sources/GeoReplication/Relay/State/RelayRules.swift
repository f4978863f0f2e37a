import Access
import Catalog

/// What the policies of one topic allow its region to forward and to accept.
struct RelayRules: Sendable, Equatable {
  let local: OriginKey
  let plan: ReplicationPlan
  /// The order that covers the topic.
  let order: RefillOrder?

  /// The order, if this region is its target.
  var inboundOrder: RefillOrder? { order?.region == local.region ? order : nil }

  /// The regions that this one exchanges tables with, in order.
  var neighbors: [String] {
    let target: [String] = order.map { $0.sources.contains(local.region) ? [$0.region] : [] } ?? []
    return Set(plan.relayNeighbors + target + (inboundOrder?.sources ?? [])).sorted()
  }

  /// Whether the rows of a region belong in the table.
  func includes(_ region: String) -> Bool { plan.relay?.contains(region) == true || region == order?.region }

  /// Nil if the origin's entries are not forwarded to the destination.
  ///
  /// - Parameter isReplaced: whether the origin's region is known to have a later incarnation.
  func permit(for origin: OriginKey, to destination: String, grant: RelayGrant?, isReplaced: Bool) -> RelayPermit? {
    guard !origin.isPulsar else { return nil }
    var permit: RelayPermit = RelayPermit(terms: grant?.terms[destination])
    permit.isDenied = !plan.forwardableClusters.contains(destination)
    permit.isOnlyPath = plan.relay?.isLinked(origin.region, destination) != true
    if let order, order.region == destination, order.sources.contains(local.region) {
      (permit.orderID, permit.restores) = (order.id, order.purpose == .refill)
      permit.otherSources = order.sources.filter { $0 != local.region }
      let isOwn: Bool = origin.region == destination
      if order.lostRegions.contains(origin.region) || permit.restores && (isOwn || isReplaced || origin == local) {
        let isExcluded: Bool =
          grant?.denied.contains(destination) == true
          || permit.terms == nil && (plan.excludesRefillTarget || grant != nil && !permit.restores)
        guard isOwn || !isExcluded else { return nil }
        if permit.restores { (permit.terms, permit.passage) = (nil, .all) }
        permit.isOnlyPath = true
        return permit
      }
      if permit.restores, permit.isOnlyPath { permit.passage = .holes }
    }
    guard origin != local, let grant, permit.terms != nil, plan.relayNeighbors.contains(destination),
      plan.relay?.contains(origin.region) == true
    else { return nil }
    // Nobody could resume the pause of an origin that was rebuilt, or that an order declares lost.
    if permit.terms?.isPaused == true, !isReplaced { permit.pausedBy = origin.region }
    (permit.epoch, permit.head, permit.version) = (grant.epoch, grant.head, grant.version)
    return permit
  }

  /// Whether `carrier` may deliver the origin's entries here (R10).
  func accepts(_ origin: OriginKey, from carrier: String) -> Bool {
    guard !origin.isPulsar else { return false }
    if let order = inboundOrder, order.sources.contains(carrier),
      order.purpose == .refill || order.lostRegions.contains(origin.region)
    {
      return true
    }
    return plan.relayNeighbors.contains(carrier) && plan.relay?.contains(origin.region) == true
      && origin.region != local.region
  }

  /// Whether the origin is expected to deliver its entries here itself.
  func expectsDirectStream(of origin: OriginKey) -> Bool {
    plan.relayNeighbors.contains(origin.region) && inboundOrder?.lostRegions.contains(origin.region) != true
  }
}
