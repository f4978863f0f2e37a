import Bytes

/// Incidents as a terminal shows them: what happened, what it means, and the next command. All text is escaped.
struct IncidentScreen {
  /// Longer lines are hard to read.
  static let widest: Int = 100
  private static let mostIncidents: Int = 10
  private static let margin: Int = 6

  let lag: MeshLag
  let incidents: [Incident]
  /// Nil for no limit.
  let columns: Int?
  /// The word before a problem of this severity.
  let label: (Finding.Severity) -> String

  var problems: [Incident] { incidents.filter { $0.severity > .notice } }

  /// What follows the verdict. Notices give way to problems.
  var lines: [String] {
    let shown: [Incident] = Array((problems.isEmpty ? incidents : problems).prefix(Self.mostIncidents))
    let situation: [String] = Situation(lag: lag).sentences
    let major: Int? = problems.isEmpty ? nil : shown.firstIndex { $0.isMajor }
    var all: [String] = major == nil ? situation.flatMap { wrapped($0) } : []
    for (index, incident) in shown.enumerated() {
      all += [""] + block(of: incident, meaning: index == major ? situation : [])
    }
    let rest: Int = (problems.isEmpty ? incidents : problems).count - shown.count
    return all + (rest > 0 ? ["", "--all shows \(Humanize.counted(rest, "more finding"))."] : [])
  }

  func wrapped(_ text: String, margin: Int = 0) -> [String] {
    let width: Int = columns.map { max(20, min($0, Self.widest) - margin) } ?? .max
    return TextLines.wrap(text.printable, to: width).map { String(repeating: " ", count: margin) + $0 }
  }

  private func block(of incident: Incident, meaning: [String]) -> [String] {
    let word: String = incident.severity > .notice ? label(incident.severity) : "NOTE"
    let margin: Int = max(Self.margin, word.count + 2)
    var all: [String] = ([incident.title] + incident.details + meaning).flatMap {
      wrapped($0.hasSuffix(".") ? $0 : $0 + ".", margin: margin)
    }
    all[0] = word + String(all[0].dropFirst(word.count))
    var seen: Set<String> = []
    for step in incident.remedies.flatMap({ Remedy($0).steps })
    where seen.insert(step.command ?? step.text).inserted {
      if !step.text.isEmpty { all += wrapped(step.text, margin: margin) }
      // A command is never wrapped, so that it can be pasted.
      if let command = step.command { all.append(String(repeating: " ", count: margin + 2) + command.printable) }
    }
    return all
  }
}
