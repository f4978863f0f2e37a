import EventLoops

/// What can happen to a whole voter. Unlike a ``Fault``, it lasts until it is ended.
enum Outage: String {
  case kill, freeze
  /// Cuts from the other voters: both directions, only what it receives, or only what it sends. Clients still reach it.
  case isolate, deafen, mute
  /// Its bookies are down.
  case sicken
  /// Its metadata store is down. Its brokers still reach the other voters.
  case loseMetadata
  /// Its brokers run on, and their leases never end.
  case stopClock

  /// Returns the function that ends it.
  func begin(in voter: RegionLife, of mesh: TopicSimulation) -> () -> Void {
    let stage: Stage = mesh.stage
    switch self {
    case .kill, .sicken:
      let brokers: [BrokerHost] = self == .kill ? voter.brokers : []
      let losesPower: Bool = stage.dice.percent(70)
      func count(_ change: Int) {
        for broker in brokers { broker.outages += change }
        for bookie in voter.bookies { bookie.outages += change }
      }
      count(1)
      for broker in brokers { broker.crash(for: .milliseconds(100), losesPower: losesPower) }
      for bookie in voter.bookies { bookie.crash(for: .milliseconds(100), losesPower: losesPower) }
      return { count(-1) }
    case .loseMetadata:
      let clients: [MetadataClient] = voter.metadata.clients
      for client in clients { client.isCut = true }
      return { for client in clients { client.isCut = false } }
    case .freeze:
      let machines: [Machine] = voter.machines
      for machine in machines { machine.process.isStopped = true }
      return { for machine in machines { machine.process.isStopped = machine.isDead } }
    case .stopClock:
      let machines: [Machine] = voter.brokers.compactMap(\.machine)
      for machine in machines { machine.process.bootClock.setRate(0, at: stage.now) }
      return { for machine in machines { machine.process.bootClock.setRate(1, at: stage.now) } }
    case .isolate, .deafen, .mute:
      let others: [String] = mesh.shape.voters.filter { $0 != voter.name }
      let inbound: [() -> Void] = self == .mute ? [] : others.map { Self.cut(from: $0, to: voter.name, in: mesh) }
      let outbound: [() -> Void] = self == .deafen ? [] : others.map { Self.cut(from: voter.name, to: $0, in: mesh) }
      return { for end in inbound + outbound { end() } }
    }
  }

  /// Cuts one direction. Returns the function that ends the cut.
  static func cut(from: String, to: String, in mesh: TopicSimulation) -> () -> Void {
    let trouble: Internet.Trouble = mesh.trouble(from: from, to: to, for: .hours(1))
    trouble.isCut = true
    return { trouble.isCut = false }
  }
}
