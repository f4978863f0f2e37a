import Access
import Broker
import Bytes
import EventLoops
import FoundationEssentials
import LinkWire
import PulsarClient
import PulsarWire
import Topics
import Transport

/// Emulates the releases without relays. A broker without the relay policy already sends entries without a grant epoch.
enum PreviousRelease {
  private typealias Handlers = NIOLockedValueBox<[LinkMessageKind: @Sendable (Data, LinkSender) async throws -> Data]>

  /// A broker announces the link messages that it has handlers for. Reflection spares the product a switch for tests.
  static func removeCapabilities(of broker: Broker, _ stage: Stage) {
    guard let handlers = Mirror(reflecting: broker.linkInbox).descendant("handlers") as? Handlers else {
      return stage.fail("LinkInbox has changed: adapt PreviousRelease")
    }
    handlers.withLockedValue { ($0[LinkRelay.kind], $0[LinkRouted.kind]) = (nil, nil) }
  }

  /// Ends the region's life with entries in link version 1, which have no chain.
  static func send(as origin: RegionLife, oneMessageToEachOf targets: [RegionLife]) throws {
    origin.lose()
    let (stage, machine) = (origin.stage, Machine("\(origin.name)-old-broker", in: origin.name, origin.internet))
    let key = OriginKey(region: origin.name, incarnation: origin.incarnation)
    for (index, target) in targets.enumerated() {
      let record = origin.history.add(.plain, from: origin, by: machine, only: [target.name])
      machine.persist {
        guard let last = try await target.topic?.onLoop({ $0.watermarks[key] }) else {
          throw Violation("\(target.name) has no watermark")
        }
        let stream = try await BareStream(from: machine, as: key, epoch: 1 << 62, to: target)
        let stamp = OriginStamp(
          region: "", incarnation: 0, ledgerID: last.ledgerID, entryID: Int64(100 + index),
          previousLedgerID: last.ledgerID, previousEntryID: last.entryID)
        stream.send(record.number, of: origin.name, only: [target.name], stamp)
      }
      try stage.run(atMost: .seconds(20)) {
        record.consumed.contains(target.number) ? nil : "\(target.name) does not accept link version 1"
      }
    }
    machine.crash()
  }
}
