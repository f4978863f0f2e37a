import Statistics
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct MeshSummaryTests {
  private func lines(_ answers: [MeshView.Answer], columns: Int = 80, hint: String? = nil) -> [String] {
    let lag = MeshView(answers).lag(asOfMs: 100_000, withSubscriptions: false)
    return MeshSummary(lag, style: .init(color: false, unicode: false, columns: columns), hint: hint).lines
  }

  @Test(arguments: [2, 6, 7, 8, 9, 30]) func fitsTenLinesWithTheWorstRegionFirst(count: Int) {
    let names = (1...count).map { "r\($0)" }
    var statuses = names.map { name in Fixture.status(name, to: names.filter { $0 != name }) }
    statuses[count - 1].report.links[0].state = .down
    statuses[count - 1].report.links[0].reason = "\u{1B}[2J\n" + String(repeating: "long ", count: 50)
    for (columns, hint) in [(80, nil), (30, "A hint.")] {
      let lines = lines(statuses.map { Fixture.answer($0) }, columns: columns, hint: hint)
      #expect(lines.count <= 10)
      #expect(lines.allSatisfy { $0.count <= columns && !$0.contains("\u{1B}") && !$0.contains("\n") })
      #expect(lines[0].hasPrefix("MESH  CRIT  \(count) regions") && lines[3].hasPrefix("r\(count) "))
      let hidden = count - lines.count { $0.hasPrefix("r") }
      #expect(hidden == 0 || lines.contains("and \(hidden) more regions: \(hidden) OK"))
    }
  }

  @Test func showsUnknownFiguresAsUnknown() {
    var us = Fixture.status("us", to: ["eu", "ap"])
    (us.report.links[1].behindSeconds, us.report.links[1].behindMessages) = (nil, nil)
    var eu = MeshView.Answer(name: "eu", adminURL: "http://eu")
    (eu.problem, eu.httpStatus) = ("expired", 401)
    let rows = lines([Fixture.answer(us), eu]).map { $0.split(separator: " ").joined(separator: " ") }
    #expect(rows[0].hasPrefix("MESH UNKNOWN"))
    #expect(rows.contains { $0.hasPrefix("us ? ? ") } && rows.contains("eu ? ? ? unknown: credentials rejected"))
  }
}
