import Catalog
import EventLoops
import PulsarWire
import Transactions

/// Takes the reports of this broker's topics to the coordinators, in order and in batches. Thread-safe.
///
/// Each coordinator has one batch in flight. Meanwhile a newer report of a part replaces the one that waits, so a
/// coordinator that is down costs no more memory than the parts themselves.
final class ReportCourier: TransactionReporter {
  typealias Delivery = @Sendable ([TransactionPart], _ coordinator: Int) async -> Void

  private struct Key: Hashable {
    var id: TransactionID
    var topic: TopicName
  }

  private struct Lane {
    var parts: [TransactionPart] = []
    var places: [Key: Int] = [:]
    var isBusy: Bool = false
  }

  private let group: any EventLoopGroup
  private let deliver: Delivery
  private let lanes: NIOLockedValueBox<[Lane]> = NIOLockedValueBox(
    Array(repeating: Lane(), count: TransactionLimits.coordinators))

  init(group: any EventLoopGroup, deliver: @escaping Delivery) { (self.group, self.deliver) = (group, deliver) }

  func report(_ parts: [TransactionPart]) {
    let woken: [Int] = lanes.withLockedValue { lanes in
      var woken: [Int] = []
      for part in parts {
        let (number, key): (Int, Key) = (part.id.coordinatorNumber, Key(id: part.id, topic: part.topic))
        if let place = lanes[number].places[key] {
          lanes[number].parts[place] = part
        } else {
          lanes[number].places[key] = lanes[number].parts.count
          lanes[number].parts.append(part)
        }
        if !exchange(&lanes[number].isBusy, with: true) { woken.append(number) }
      }
      return woken
    }
    for number in woken { Task(on: group.any()) { await self.drain(number) } }
  }

  private func drain(_ number: Int) async {
    while true {
      let parts: [TransactionPart] = lanes.withLockedValue {
        let waiting: [TransactionPart] = $0[number].parts
        $0[number] = Lane(isBusy: !waiting.isEmpty)
        return waiting
      }
      guard !parts.isEmpty else { return }
      for start in stride(from: 0, to: parts.count, by: TransactionLimits.batch) {
        await deliver(Array(parts[start...].prefix(TransactionLimits.batch)), number)
      }
    }
  }
}

extension TransactionID {
  /// Another region may have written any high half, and each part needs some coordinator.
  var coordinatorNumber: Int { Int(coordinator % UInt64(TransactionLimits.coordinators)) }
}
