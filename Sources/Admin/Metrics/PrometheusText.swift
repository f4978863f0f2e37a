import Bytes

/// The text format that Prometheus reads: a `# HELP` and a `# TYPE` line for each metric, then its samples.
enum PrometheusText {
  static let contentType = "text/plain; version=0.0.4; charset=utf-8"

  /// Renders the samples; those of one metric stand together, in order of first appearance. Samples whose name or label name
  /// is not allowed are left out.
  static func render(_ samples: [MetricSample]) -> String {
    var families: [String] = []
    var places: [String: Int] = [:]
    // Dozens of samples in a row have the labels of one topic.
    var last: (labels: [MetricSample.Label], text: String) = ([], " ")
    for sample in samples where isName(sample.name, colon: true) {
      let family: String = sample.family ?? sample.name
      let place: Int = places[family] ?? families.count
      if place == families.count {
        places[family] = place
        let help: String = MetricGroup.help[family].map { "# HELP \(family) \($0)\n" } ?? ""
        families.append("\(help)# TYPE \(family) \(sample.kind.rawValue)\n")
      }
      if !sample.labels.elementsEqual(last.labels, by: { $0.name == $1.name && Name($0.value) == Name($1.value) }) {
        let pairs: [String] = validLabels(sample.labels).map { "\($0.name)=\"\(escape($0.value))\"" }
        last = (sample.labels, pairs.isEmpty ? " " : "{\(pairs.joined(separator: ","))} ")
      }
      families[place] += sample.name
      families[place] += last.text
      families[place] += number(sample.value)
      families[place] += "\n"
    }
    return families.joined()
  }

  /// Topic properties can become labels, and one repeated or reserved name makes Prometheus reject the whole scrape. Of two
  /// labels with one name the later one is kept, which is the built-in one.
  private static func validLabels(_ labels: [MetricSample.Label]) -> [MetricSample.Label] {
    labels.indices.compactMap { index in
      let name = labels[index].name
      let isValid = isName(name, colon: false) && name != "__name__"
      return isValid && !labels[(index + 1)...].contains { $0.name == name } ? labels[index] : nil
    }
  }

  private static func number(_ value: Double) -> String {
    if value.isNaN { return "NaN" }
    if value.isInfinite { return value > 0 ? "+Inf" : "-Inf" }
    if let whole = Int64(exactly: value) { return String(whole) }
    return String(value)
  }

  private static func escape(_ value: String) -> String {
    guard value.utf8.contains(where: { $0 == 0x5c || $0 == 0x22 || $0 == 0x0a }) else { return value }
    var escaped = ""
    for character in value.unicodeScalars {
      switch character {
      case "\\": escaped += "\\\\"
      case "\"": escaped += "\\\""
      case "\n": escaped += "\\n"
      default: escaped.unicodeScalars.append(character)
      }
    }
    return escaped
  }

  private static func isName(_ name: String, colon: Bool) -> Bool {
    guard let first = name.utf8.first, !(0x30...0x39).contains(first) else { return false }
    return name.utf8.allSatisfy { byte in
      switch byte {
      case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
        UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"):
        true
      case UInt8(ascii: ":"): colon
      default: false
      }
    }
  }
}
