@testable import Simulation
@testable import Bookie

extension SimulatedDisk {
  /// Removes the newest file of a journal, or cuts off records.
  func shortenJournal() -> Bool {
    guard let path = names.keys.filter({ $0.hasSuffix(".journal") }).max(), let node = names[path],
      let header = node.bytes.withUnsafeBytes(JournalFormat.parseHeader),
      names.keys.contains(where: { $0.hasSuffix(NewestFileMark(firstSequence: header.first, logID: header.logID).name) }
      )
    else { return false }
    tally.note("shortened journals")
    guard chance.percent(50) else { return (try? remove(path)) != nil }
    node.truncate(to: min(node.bytes.count, chance.number(1...4) * JournalFormat.alignment))
    node.sync()
    return true
  }

  /// Flips a bit of a record of a journal: of the last one, too, which the stamps of its sectors tell from a torn write.
  func flipJournal() -> Bool {
    let paths = names.keys.filter { $0.hasSuffix(".journal") && names[$0]?.isDirty == false }.sorted()
    guard !paths.isEmpty, let node = names[chance.pick(paths)] else { return false }
    var copy = node.bytes
    let records = copy.withUnsafeMutableBytes { bytes -> [Range<Int>] in
      guard let header = JournalFormat.parseHeader(UnsafeRawBufferPointer(bytes)) else { return [] }
      var records: [Range<Int>] = []
      var scan = JournalScan(logID: header.logID, expected: nil)
      while case .record(let payload, _) = scan.next(bytes) {
        // A marker has nothing to lose.
        if !payload.isEmpty { records.append(payload) }
      }
      return records
    }
    guard !records.isEmpty else { return false }
    let record = chance.pick(records)
    if record == records.last { tally.note("flipped bits in last records of journals") }
    node.flip(at: chance.number(record.lowerBound...record.upperBound - 1), bit: chance.number(0...7))
    tally.note("flipped bits in journals")
    return true
  }
}
