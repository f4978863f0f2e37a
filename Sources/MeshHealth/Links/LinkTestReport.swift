import Statistics

/// The result of `meridian links test`.
package struct LinkTestReport: Encodable, Sendable {
  /// The test of one link from one broker.
  struct Test: Encodable, Sendable {
    var from: String
    var to: String
    var broker: String
    var passed: Bool
    var steps: [LinkTestStep]
    var nextSteps: [String]
  }

  private(set) var tests: [Test] = []
  var unknown: [UnknownSource] = []
  var notAsked: [String] = []

  mutating func add(_ report: BrokerReports<LinkTestStep>, to remote: String) {
    let link: LinkName = LinkName(from: report.region, to: remote)
    unknown += report.unknown.filter { new in !unknown.contains { ($0.region, $0.broker) == (new.region, new.broker) } }
    for answer in report.brokers {
      guard let steps = answer.items else { continue }
      let failed: [LinkTestStep] = steps.filter { $0.status == .failed }
      tests.append(
        Test(
          from: link.from, to: link.to, broker: answer.broker, passed: failed.isEmpty, steps: steps,
          nextSteps: Set(failed.map { LinkAdvice.step(after: $0, on: link) }).sorted()))
    }
    tests.sort { ($0.from, $0.to, $0.broker) < ($1.from, $1.to, $1.broker) }
  }

  /// 1 if a step failed; otherwise 3 if something could not be tested, as for `meridian lag`.
  package var exitCode: Int32 { !tests.allSatisfy(\.passed) ? 1 : tests.isEmpty || !unknown.isEmpty ? 3 : 0 }

  package var lines: [String] {
    let summary: String =
      tests.isEmpty
      ? "No link was tested."
      : "\(tests.count(where: \.passed)) of \(Humanize.counted(tests.count, "test")) passed."
        + (unknown.isEmpty ? "" : " Some brokers or regions could not be tested.")
    return LinkText.sections(tests.map(Self.lines) + [LinkText.omissions(unknown, notAsked: notAsked) + [summary]])
  }

  private static func lines(of test: Test) -> [String] {
    var lines: [String] = LinkText.paragraph("Link \(test.from):\(test.to) from broker \(test.broker)")
    var address: String?
    for step in test.steps {
      if step.address != address { lines += LinkText.field("Address", [step.address]) }
      address = step.address
      let status: String = step.status == .ok ? "ok  " : step.status == .failed ? "FAIL" : "skip"
      let certificate: String? = step.certificate.map { "certificate \(LinkText.describe($0))" }
      lines += LinkText.field("\(status)  \(step.step)", [step.detail, certificate])
    }
    return lines + LinkText.field("Next step", test.nextSteps)
  }
}
