import Access
import EventLoops
import PulsarWire

/// Has a valid certificate of its own, and brings an entry in the name of a region.
enum Intruder {
  static let name = "intruder"

  static func visit(_ target: RegionLife, as victim: RegionLife) {
    let stage = target.stage
    let machine = Machine(name, in: name, target.internet)
    // Either the stream lies, or only the entry.
    let claimed = stage.dice.percent(50) ? victim.name : name
    let logger = stage.logger(name)
    machine.run {
      await logger.attempt("get in") {
        let stream = try await BareStream(
          from: machine, as: OriginKey(region: claimed, incarnation: 7), epoch: 1, to: target)
        stream.send(History.forged, of: victim.name, OriginStamp(region: "", incarnation: 0, ledgerID: 1, entryID: 0))
        stage.tally.note("forged entries")
      }
    }
  }
}
