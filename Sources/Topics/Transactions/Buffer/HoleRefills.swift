import Bytes

/// The last message of each producer that is on its way into a hole. The hole remains until the message is stored, and
/// must not take it a second time.
struct HoleRefills: Sendable {
  private var last: NameMap<(sequence: Int64, chunk: Int32)> = [:]

  var isEmpty: Bool { last.isEmpty }

  func allows(_ sequence: ProducerDeduplication.Sequence, of name: String) -> Bool {
    last[name].map { (sequence.first, sequence.chunk?.index ?? 0) > $0 } ?? true
  }

  mutating func pushed(_ sequence: ProducerDeduplication.Sequence, of name: String) {
    last[name] = (sequence.last, sequence.chunk?.index ?? .max)
  }

  mutating func stored(_ sequence: ProducerDeduplication.Sequence, of name: String) {
    if !last.isEmpty, let pushed = last[name], (sequence.last, sequence.chunk?.index ?? .max) == pushed {
      last[name] = nil
    }
  }
}
