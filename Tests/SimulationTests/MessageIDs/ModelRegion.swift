import Catalog
import Failover
import TopicLog

@testable import Topics

struct ModelMessage {
  let number: Int
  let origin: String
  let position: Position
  let epoch: Int
  let destinations: [String]
  /// Its origin's standing when it was published.
  let enrolment: SeriesEnrolment?
}

/// One region's copy of the model's topic.
final class ModelRegion {
  typealias Entry = (position: Position, message: ModelMessage)

  let name: String
  var isUp = true
  /// While it is cut off, the epoch in which it still takes itself for active.
  var staleEpoch: Int?
  var enrolment: SeriesEnrolment?
  var acknowledged: Set<Int> = []
  /// By epoch.
  var starts: [Int: EpochStart] = [:]
  private(set) var log: [Entry] = []
  private(set) var positions: [Int: Position] = [:]
  private(set) var index = RunIndex()
  private(set) var next: Position

  init(_ name: String, range: Int) { (self.name, next) = (name, Position(ledgerID: Int64(range) << 33, entryID: 0)) }

  var last: Position { log.last?.position ?? .earliest }

  func hasIssued(_ id: Position) -> Bool { ClientMessageIDs.range(of: id) == ClientMessageIDs.range(of: next) }

  func openLedger() { next = Position(ledgerID: next.ledgerID + 1, entryID: 0) }

  func append(_ message: ModelMessage) {
    index.add(RunIndex.Row(first: next, origin: message.position, epoch: message.epoch))
    log.append((next, message))
    (positions[message.number], next) = (next, next.successor)
  }

  func mark(_ reason: SeriesMark.Reason?) {
    if let reason, enrolment?.mark == nil { enrolment?.mark = SeriesMark(reason, region: name) }
  }

  func watermarks(before end: Position = .latest) -> [OwedEntries.Origin: Position] {
    Dictionary(log.prefix { $0.position < end }.map { (.init($0.message.origin), $0.message.position) }) { $1 }
  }
}

extension OwedEntries.Origin {
  init(_ region: String) { self.init(region: region, incarnation: 1) }
}
