import BookieWire
import Bytes
import Catalog
import TopicLog

/// Which messages each region holds now. It loads no topic, which would make a broker notice what it lacks.
///
/// A region holds a message if two bookies got it for a ledger that the topic's record still lists.
final class Holdings {
  /// The bookies by message and ledger.
  private typealias Copies = [Int: [Int64: Set<String>]]

  /// By the number of a region's life.
  private var copies: [Int: Copies] = [:]

  init(_ history: History) {
    history.watchesBookies = false
    history.onBytes = { [self] bytes, bookie, region in
      guard !History.numbers(in: bytes).isEmpty else { return }
      do { try record(bytes, at: bookie, in: region) } catch {
        region.stage.fail("\(bookie) got an invalid frame: \(error)")
      }
    }
  }

  func holds(_ message: Promise, in region: RegionLife) -> Bool {
    guard !region.isLost, let ledgers = copies[region.number]?[message.number],
      let record = region.metadata.records[TopicLog.Outline.root + message.topic.storagePath],
      let outline = try? TopicLog.Outline(record)
    else { return false }
    return outline.ledgers.contains { ledgers[$0.id]?.count ?? 0 >= 2 }
  }

  /// Whether the message has reached the region's disks, even if it was trimmed since.
  func hasStored(_ message: Promise, in region: RegionLife) -> Bool {
    copies[region.number]?[message.number]?.values.contains { $0.count >= 2 } == true
  }

  /// Returns a function to call when the region's disks return to their present state.
  func backUp(_ region: RegionLife) -> () -> Void {
    let saved: Copies? = copies[region.number]
    return { self.copies[region.number] = saved }
  }

  private func record(_ bytes: ByteBuffer, at bookie: String, in region: RegionLife) throws {
    var reader = BookieFrameReader()
    reader.append(bytes)
    while let frame = try reader.nextFrame() {
      guard case .add(let add) = try BookieRequest(decoding: frame) else { continue }
      for number in History.numbers(in: frame) {
        copies[region.number, default: [:]][number, default: [:]][add.ledgerID, default: []].insert(bookie)
      }
    }
  }
}
