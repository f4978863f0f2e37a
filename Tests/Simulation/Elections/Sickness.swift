import AdminClient
import Catalog
import EventLoops

/// A state that lasts, in which every process still runs and answers.
enum Sickness: CaseIterable {
  case none
  case fullDisk, slowDisk, frozenDisk, witnessDisk
  case deadAddress
  /// A standby hears nothing from the active region.
  case farBehind
  /// The namespace stops replicating new subscriptions, and gets one.
  case lateSubscription
  /// Only the active region grants what the applications need.
  case lateGrant

  static let subscription: String = "late"

  init(offset: UInt64) { self = Self.allCases[Int(offset) % Self.allCases.count] }

  /// Whether it may strike the active region, which must then hand over unless it can still serve.
  var strikesAnyRegion: Bool { [.fullDisk, .slowDisk, .frozenDisk, .deadAddress].contains(self) }

  /// Returns the function that does what the finding's remedy says. Both advance the time.
  func begin(in victim: RegionLife, active: RegionLife, _ mesh: TopicSimulation, _ admin: StoryOperator, _ shop: Shop)
    throws -> () throws -> Void
  {
    let namespace: String = "/admin/v2/namespaces/\(Witness.topic.namespace)"
    switch self {
    case .none: return {}
    case .fullDisk:
      for bookie in victim.bookies { bookie.disk.capacity = bookie.disk.totalBytes }
      return { for bookie in victim.bookies { bookie.disk.capacity = .max } }
    case .slowDisk:
      let usual: [TimeAmount] = victim.bookies.map(\.latency)
      for bookie in victim.bookies { bookie.latency = mesh.stage.milliseconds(20...150) }
      return { for (bookie, latency) in zip(victim.bookies, usual) { bookie.latency = latency } }
    case .frozenDisk:
      for bookie in victim.bookies { bookie.isFrozen = true }
      return { for bookie in victim.bookies { bookie.isFrozen = false } }
    case .witnessDisk:
      for client in victim.metadata.clients { client.refusesWrites = true }
      return { for client in victim.metadata.clients { client.refusesWrites = false } }
    case .deadAddress:
      victim.internet.deadAddresses = [victim.name]
      shop.setUnreachable([victim.name])
      return {
        victim.internet.deadAddresses = []
        shop.setUnreachable([])
      }
    case .farBehind: return Outage.cut(from: active.name, to: victim.name, in: mesh)
    case .lateSubscription:
      for region in admin.members { try admin.send("DELETE", "\(namespace)/replicateSubscriptions", in: region) }
      try admin.send(
        "PUT", "\(AdminClient.path(of: Witness.topic))/subscription/\(Self.subscription)",
        body: #"{"ledgerId":-1,"entryId":-1}"#, in: active.name)
      return {
        for region in admin.members {
          try admin.send("POST", "\(namespace)/replicateSubscriptions", body: "true", in: region)
        }
      }
    case .lateGrant:
      // A standby checks the grant before it redirects a client.
      shop.setUnreachable([victim.name])
      try admin.send(
        "PUT", "/meridian/v1/namespaces/\(Witness.topic.namespace)/sync/overrides",
        query: ["key": "grant/\(TokenIssuer.role)"], in: victim.name)
      let path: String = "\(namespace)/permissions/\(TokenIssuer.role)"
      try admin.send("POST", path, body: #"["consume"]"#, in: victim.name)
      return {
        try admin.send("POST", path, body: #"["consume","produce"]"#, in: victim.name)
        shop.setUnreachable([])
      }
    }
  }
}
