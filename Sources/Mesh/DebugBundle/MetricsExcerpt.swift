/// Prometheus text within a size limit. It keeps whole lines, and drops per-topic series before any others.
struct MetricsExcerpt {
  private(set) var text: [UInt8] = []
  private(set) var omittedLines: Int = 0

  init(_ all: [UInt8], limit: Int) {
    guard all.count > limit else {
      text = all
      return
    }
    let lines: [ArraySlice<UInt8>] = all.split(separator: UInt8(ascii: "\n"))
    let ranks: [Int] = lines.map(Self.rank)
    var isKept: [Bool] = Array(repeating: false, count: lines.count)
    var space: Int = limit
    for rank in 0...2 {
      for index in lines.indices where ranks[index] == rank && lines[index].count < space {
        isKept[index] = true
        space -= lines[index].count + 1
      }
    }
    for (line, isKept) in zip(lines, isKept) {
      if isKept { text += line + [UInt8(ascii: "\n")] } else { omittedLines += 1 }
    }
  }

  /// 0 for the broker and its links, 1 for namespaces and descriptions, 2 for topics.
  private static func rank(_ line: ArraySlice<UInt8>) -> Int {
    let names: [ArraySlice<UInt8>] = line.split(separator: UInt8(ascii: "="))
    func has(_ label: String) -> Bool { names.contains { $0.suffix(label.utf8.count).elementsEqual(label.utf8) } }
    return line.first == UInt8(ascii: "#") ? 1 : has("topic") ? 2 : has("namespace") ? 1 : 0
  }
}
