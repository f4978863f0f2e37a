/// One cause with all of its findings, as a terminal shows it.
struct Incident {
  private static let mostDetails: Int = 6

  let severity: Finding.Severity
  let title: String
  let details: [String]
  let remedies: [String]
  /// Whether it can affect applications, so that the ``Situation`` belongs to it.
  let isMajor: Bool

  /// Nil without findings.
  init?(_ findings: [Finding], _ title: String, details: [String] = [], remedies: [String], isMajor: Bool = true) {
    guard let worst = findings.map(\.severity).max() else { return nil }
    let rest: Int = details.count - Self.mostDetails
    (severity, self.title, self.remedies, self.isMajor) = (worst, title, remedies, isMajor)
    self.details = Array(details.prefix(Self.mostDetails)) + (rest > 0 ? ["and \(rest) more"] : [])
  }
}
