extension [Finding] {
  func with(_ codes: Finding.Code...) -> [Finding] { filter { codes.contains($0.code) } }

  func atLeast(_ severity: Finding.Severity) -> [Finding] { filter { $0.severity >= severity } }

  package var worstFirst: [Finding] { sorted { $0.severity > $1.severity } }

  /// The verdict of `meridian lag`, the start screen and the console.
  /// - Parameter onlyNamespaces: counts the lag of namespaces instead of that of whole links.
  func verdict(onlyNamespaces: Bool = false) -> MeshLag.Verdict {
    counted(onlyNamespaces: onlyNamespaces).map(\.severity.verdict).max() ?? .ok
  }

  /// The findings that decide that verdict.
  func counted(onlyNamespaces: Bool) -> [Finding] {
    with(
      onlyNamespaces ? .namespaceLag : .linkLag, .report, .epochs, .canary, .certificate, .certificateRenewal, .gap,
      .loss,
      .relayedLoss, .blockedRelay, .quorumState, .backlogLimit, .missingClients, .retention, .subscriptions,
      .autoFailover, .lagTarget, .abandonedTransaction, .refusedReplicator, .backup, .messageIDs, .doubt, .discards,
      .order, .sharedAddress, .outage, .missingTopic)
  }

  /// The verdict of each link, by ``MeshLag/Link/subject``.
  var linkVerdicts: [Finding.Subject: MeshLag.Verdict] {
    Dictionary(with(.linkLag, .canary, .gap).map { ($0.subject, $0.severity.verdict) }) { Swift.max($0, $1) }
  }

  func headline(of code: Finding.Code) -> String? { with(code).compactMap(\.headline).first }

  var stalledTopics: [Finding] { with(.abandonedTransaction, .refusedReplicator, .missingTopic) }

  var copies: [Finding] { with(.doubt, .discards, .order).worstFirst }

  var autoFailoverHeadline: String? { with(.autoFailover).worstFirst.first?.headline }

  /// The links whose canary fails or, if there are none, has no result.
  var canaryHeadline: String? {
    let all: [Finding] = with(.canary).atLeast(.warning)
    guard let state = (all.first { $0.severity != .unknown } ?? all.first)?.headline else { return nil }
    return "\(state) on \(all.filter { $0.headline == state }.map(\.subject.link).joined(separator: ", "))"
  }

  /// The notices below the tables of `meridian lag`.
  var notices: [(isWarning: Bool, text: String)] {
    let warnings: [String] = with(.linkWarning).map { "\($0.subject.link): \($0.text)" }
    let regions: [String] = with(.closed, .troubledMembers).map { "In \($0.subject.link), \($0.sentences)" }
    let others: [String] =
      warnings + regions
      + (with(.withheld) + with(.truncatedReport)).map {
        $0.code == .withheld ? "\($0.text)." : $0.sentences
      }
    return with(.retention).map { ($0.severity > .notice, $0.sentences) } + others.map { (false, $0) }
  }
}

extension Finding {
  /// The text, followed by the remedy.
  var sentences: String { remedy.isEmpty ? "\(text)." : "\(text). \(remedy)" }
}

extension Finding.Subject {
  var link: String { [region, to].compactMap { $0 }.joined(separator: ":") }
}

extension Finding.Severity {
  init(_ verdict: MeshLag.Verdict) {
    switch verdict {
    case .ok: self = .ok
    case .warning: self = .warning
    case .unknown: self = .unknown
    case .critical: self = .critical
    }
  }

  var verdict: MeshLag.Verdict {
    switch self {
    case .ok, .notice: .ok
    case .warning: .warning
    case .unknown: .unknown
    case .critical: .critical
    }
  }
}
