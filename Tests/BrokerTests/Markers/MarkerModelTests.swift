import EventLoops
import TestSupport
import Testing
import TopicLog

@testable import Topics

/// Runs ``MarkerRounds`` against a model of Pulsar, with producers and consumers in every region and links of any delay.
@Suite(.oneCore) struct MarkerModelTests {
  private enum Item {
    case message(Int)
    case marker(SubscriptionMarker, serial: Int)
    case barrier(String)
    case barrierReply(String)
  }

  private final class Region {
    let name: String
    var log: [(message: Int, origin: String)] = []
    var acknowledged: Set<Int> = []
    var consumed: Int64 = 0
    /// Entries and Pulsar's markers, in order. Meridian's markers use `express`, which may overtake them.
    var outbound: [String: [Item]] = [:]
    var express: [String: [Item]] = [:]
    /// Nil in a Pulsar cluster.
    var rounds: MarkerRounds?
    var stream: UInt64 = 0
    var building: (id: String, missing: Set<String>, ends: [String: Position], isLast: Bool)?
    var snapshots: [(local: Position, ends: [String: Position])] = []

    init(_ name: String) { self.name = name }

    static func end(count: Int) -> Position {
      count == 0 ? .earliest : Position(ledgerID: 1, entryID: Int64(count - 1))
    }
    var head: Position { Self.end(count: log.count) }
    var markDelete: Position { Self.end(count: log.prefix { acknowledged.contains($0.message) }.count) }

    func stored(in other: String) -> Position {
      for case .message(let first) in outbound[other] ?? [] {
        return Self.end(count: log.prefix { $0.message != first }.count)
      }
      return head
    }
  }

  private final class World {
    let regions: [Region]
    var random: SeededGenerator
    var now = NIODeadline.uptimeNanoseconds(10_000_000_000)
    var serial = 0
    var consumed: Set<Int> = []
    var skips = 0
    /// The mistake of not waiting for a third region's entries.
    var ignoresThirdRegion = false

    init(_ names: [String], seed: UInt64) {
      (regions, random) = (names.map(Region.init), SeededGenerator(seed: seed))
      for region in regions where !region.name.hasPrefix("p") { reload(region) }
    }

    func next() -> Int {
      serial += 1
      return serial
    }

    func others(_ region: Region) -> [Region] { regions.filter { $0 !== region } }
    func reload(_ region: Region) { region.rounds = MarkerRounds(idPrefix: "\(next())", now: now) }

    func broadcast(_ item: Item, from region: Region) {
      for other in others(region) { region.outbound[other.name, default: []].append(item) }
    }

    func publish(_ region: Region) {
      region.log.append((next(), region.name))
      broadcast(.message(serial), from: region)
    }

    func consume(_ region: Region, count: Int) {
      for entry in region.log.filter({ !region.acknowledged.contains($0.message) }).prefix(count) {
        region.acknowledged.insert(entry.message)
        consumed.insert(entry.message)
        region.consumed += 1
      }
    }

    func drive(_ region: Region, _ event: (inout MarkerRounds) -> [MarkerRounds.Action]) {
      guard var rounds = region.rounds else { return }
      var peers: [String: MarkerPeer] = [:]
      for other in others(region).prefix(ignoresThirdRegion ? 1 : 2) {
        peers[other.name] = MarkerPeer(
          isPulsar: other.rounds == nil, stream: region.stream, stored: region.stored(in: other.name))
      }
      let released = rounds.observe(peers)
      for action in released + event(&rounds) {
        switch action {
        case .send(let marker, let to): region.express[to, default: []].append(.marker(marker, serial: next()))
        case .barrier(let id, let to): region.express[to, default: []].append(.barrier(id))
        }
      }
      region.rounds = rounds
    }

    func tick(_ region: Region) {
      now = now + .milliseconds(500)
      let position = region.markDelete
      let sample = MarkerCopy.Sample(
        name: "s", markDelete: position, acknowledged: position, lastAcknowledgedMs: region.consumed)
      guard region.rounds == nil else { return drive(region) { $0.tick([sample], head: region.head, now: now) } }
      if let reached = region.snapshots.last(where: { $0.local <= position }) {
        region.snapshots.removeAll { $0.local <= position }
        broadcast(.marker(.update(subscription: "s", positions: reached.ends), serial: next()), from: region)
      }
      if region.building == nil { ask(region, id: "\(next())", ends: [:], isLast: regions.count == 2) }
    }

    func ask(_ region: Region, id: String, ends: [String: Position], isLast: Bool) {
      region.building = (id, Set(others(region).map(\.name)), ends, isLast)
      broadcast(.marker(.request(id: id), serial: next()), from: region)
    }

    func deliver(from: Region, to: Region, isExpress: Bool) {
      let queue: ReferenceWritableKeyPath<Region, [String: [Item]]> = isExpress ? \.express : \.outbound
      guard let item = from[keyPath: queue][to.name]?.first else { return }
      from[keyPath: queue][to.name]?.removeFirst()
      switch item {
      case .message(let message): to.log.append((message, from.name))
      case .barrier(let id): to.outbound[from.name, default: []].append(.barrierReply(id))
      case .barrierReply(let id): drive(to) { $0.responded(id: id, end: nil, by: from.name, head: to.head) }
      case .marker(let marker, _) where to.rounds == nil: receiveInPulsar(marker, from: from, to: to)
      case .marker(let marker, let serial):
        // Pulsar does not deduplicate the markers that it resends.
        for _ in 0...random.next() % 2 { receive(marker, serial: serial, from: from, to: to) }
      }
    }

    func receive(_ marker: SubscriptionMarker, serial: Int, from: Region, to: Region) {
      drive(to) { rounds in
        switch marker {
        case .request(let id): return rounds.requested(id: id, fingerprint: serial, by: from.name, head: to.head)
        case .response(let id, let end): return rounds.responded(id: id, end: end, by: from.name, head: to.head)
        case .update(let name, let positions):
          if let end = positions[to.name],
            let origins = rounds.updated(name, through: end, listing: Set(positions.keys), by: from.name, head: to.head)
          {
            acknowledge(to, through: end, origins: origins.union([to.name]))
          }
          return []
        }
      }
    }

    func receiveInPulsar(_ marker: SubscriptionMarker, from: Region, to: Region) {
      switch marker {
      case .request(let id):
        to.outbound[from.name, default: []].append(.marker(.response(id: id, end: to.head), serial: next()))
      case .update(let name, let positions):
        acknowledge(to, through: positions[to.name] ?? .earliest, origins: Set(regions.map(\.name)))
        from.rounds?.updateStored(of: name, in: to.name)
      case .response(let id, let end):
        guard var building = to.building, building.id == id else { return }
        building.ends[from.name] = building.ends[from.name] ?? end
        building.missing.remove(from.name)
        to.building = building
        guard building.missing.isEmpty else { return }
        guard building.isLast else { return ask(to, id: id, ends: building.ends, isLast: true) }
        to.snapshots.append((to.head, building.ends))
        to.building = nil
      }
    }

    func acknowledge(_ region: Region, through end: Position, origins: Set<String>) {
      for entry in region.log.prefix(Int(end.entryID + 1)) where origins.contains(entry.origin) {
        if !consumed.contains(entry.message) { skips += 1 }
        region.acknowledged.insert(entry.message)
      }
    }

    func run(consumer: Region) {
      // One link is much slower than the others.
      let slow = (regions.randomElement(using: &random)!, regions.randomElement(using: &random)!)
      for _ in 0..<600 {
        let region = regions.randomElement(using: &random)!
        let other = others(region).randomElement(using: &random)!
        switch random.next() % 200 {
        case 0: (region.stream, region.express, region.building) = (region.stream + 1, [:], nil)
        case 1: if region.rounds != nil { reload(region) }
        case 2: consume(region, count: 2)
        case 3..<15: publish(region)
        case 15..<35: consume(consumer, count: 3)
        case 35..<55: tick(region)
        default:
          if region.rounds != nil, random.next() % 2 == 0 {
            deliver(from: region, to: other, isExpress: true)
          } else if region !== slow.0 || other !== slow.1 || random.next() % 8 == 0 {
            deliver(from: region, to: other, isExpress: false)
          }
        }
      }
    }

    func settle() {
      for region in regions { region.building = nil }
      for _ in 0..<12 {
        for region in regions {
          tick(region)
          for other in others(region) {
            for _ in region.outbound[other.name] ?? [] { deliver(from: region, to: other, isExpress: false) }
            for _ in region.express[other.name] ?? [] { deliver(from: region, to: other, isExpress: true) }
          }
        }
      }
    }
  }

  @Test(arguments: [["p", "us"], ["p", "p2", "us"], ["p", "eu", "us"]])
  func noRegionSkipsAndEveryCopyCatchesUp(names: [String]) {
    for seed in UInt64(0)..<60 {
      let world = World(names, seed: seed)
      let consumer = world.regions[Int(seed) % names.count]
      world.run(consumer: consumer)
      world.settle()
      world.publish(consumer)
      world.consume(consumer, count: .max)
      world.settle()
      #expect(world.skips == 0, "seed \(seed)")
      // Between Meridian regions, reports carry the rest.
      for region in world.regions where region.rounds == nil || consumer.rounds == nil {
        let owed = region.log.filter { region.rounds == nil || $0.origin == region.name || $0.origin.hasPrefix("p") }
        #expect(region.acknowledged.isSuperset(of: owed.map(\.message)), "seed \(seed), \(region.name)")
      }
    }
  }

  @Test(arguments: ["p2", "eu"]) func theModelCatchesAMissingSecondRound(third: String) {
    let isCaught = (UInt64(0)..<60).contains { seed in
      let world = World(["p", third, "us"], seed: seed)
      world.ignoresThirdRegion = true
      world.run(consumer: world.regions[2])
      return world.skips > 0
    }
    #expect(isCaught)
  }
}
