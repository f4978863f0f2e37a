import Transport

/// The result of one check of a mesh. Its texts can come from other regions, so renderers escape them.
package struct Finding: Sendable, Equatable {
  package enum Severity: Sendable, Comparable {
    case ok
    /// Worth knowing, but possibly intended.
    case notice
    case warning
    /// The check could not run, and may hide a fault.
    case unknown
    /// In the plan of an operation, it stops the run.
    case critical
  }

  /// What was checked. Without any part, it is the whole mesh.
  package struct Subject: Sendable, Hashable {
    /// For a link, its source.
    package let region: String?
    /// The destination of a link.
    package let to: String?
    package let namespace: String?
    package let broker: String?

    package init(region: String? = nil, to: String? = nil, namespace: String? = nil, broker: String? = nil) {
      (self.region, self.to, self.namespace, self.broker) = (region, to, namespace, broker)
    }
  }

  /// The facts behind a finding, for the console's tables.
  enum Evidence: Sendable, Equatable {
    case gaps(LinkGaps)
    case drift(PolicyDrift)
    case certificate(CertificateEnd)
  }

  /// What a finding follows from, so that a terminal can show one finding for each cause.
  enum Cause: Sendable, Equatable {
    /// Each of these has the name of a voter.
    case silence(String), storage(String), address(String), vote(String)
    /// With the standbys.
    case ineligible([String])
    /// A member of the subject's region may be down.
    case members
  }

  private static let shownItems: Int = 10

  package let code: Code
  package let severity: Severity
  package let subject: Subject
  package let text: String
  /// The topics, subscriptions or roles that it concerns.
  package let items: [String]
  /// Empty if there is nothing to do.
  package internal(set) var remedy: String
  /// A short form for summaries.
  let headline: String?
  private(set) var evidence: Evidence?
  private(set) var cause: Cause?

  package init(
    _ code: Code, _ severity: Severity, of subject: Subject = Subject(), _ text: String, items: [String] = [],
    remedy: String = "", headline: String? = nil
  ) {
    (self.code, self.severity, self.subject, self.text) = (code, severity, subject, text)
    (self.items, self.remedy, self.headline) = (items, severity == .ok ? "" : remedy, headline)
  }

  func with(_ evidence: Evidence) -> Finding {
    var finding: Finding = self
    finding.evidence = evidence
    return finding
  }

  func caused(by cause: Cause?) -> Finding {
    var finding: Finding = self
    finding.cause = cause
    return finding
  }

  package func rated(_ severity: Severity) -> Finding {
    Finding(code, severity, of: subject, text, items: items, remedy: remedy, headline: headline).caused(by: cause)
  }

  /// As the plan of an operation prints it.
  package var lines: [String] {
    lines(after: severity == .critical ? "Problem: " : severity > .notice ? "Warning: " : "Notice: ")
  }

  package func lines(after label: String) -> [String] {
    var details: [String] = Array(items.prefix(Self.shownItems))
    if items.count > details.count { details.append("and \(items.count - details.count) more; --json lists all") }
    let head: String = "\(label)\(text)\(items.isEmpty ? "." : ":")"
    return [head] + details.map { "    \($0)" } + (remedy.isEmpty ? [] : ["  \(remedy)"])
  }
}

/// The form in the plans and results of operations.
extension Finding: Encodable {
  private enum CodingKeys: CodingKey { case severity, code, message, items, remedy }

  package func encode(to encoder: any Encoder) throws {
    var fields: KeyedEncodingContainer<CodingKeys> = encoder.container(keyedBy: CodingKeys.self)
    try fields.encode(severity == .critical ? "problem" : severity > .notice ? "warning" : "notice", forKey: .severity)
    try fields.encode(code, forKey: .code)
    try fields.encode(text, forKey: .message)
    try fields.encode(items, forKey: .items)
    try fields.encode(remedy, forKey: .remedy)
  }
}
