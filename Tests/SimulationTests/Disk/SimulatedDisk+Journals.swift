@testable import Simulation
@testable import Bookie

extension SimulatedDisk {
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
