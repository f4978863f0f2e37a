/// A finding as `meridian doctor` shows it.
package struct DoctorRow: Encodable, Sendable, Equatable {
  package enum Status: String, Encodable, Sendable {
    case ok
    /// Worth knowing, but possibly intended.
    case notice
    case fail
  }

  /// The region, or the region and broker, that was checked.
  package let of: String
  package let check: String
  package let found: String
  package let status: Status
  /// How to correct a fault. Only faults have it, because scripts test for this field.
  package let advice: String?
  /// What can be done about a notice.
  package let hint: String?
  /// The commands in the advice or the hint that can be pasted, in its order; nil if there are none.
  package let commands: [String]?

  /// The rows of each region, and then those of namespaces and of the whole mesh.
  static func all(in facts: HealthFacts, isStrict: Bool = false) -> [DoctorRow] {
    var thresholds: LagThresholds = LagThresholds()
    thresholds.isStrict = isStrict
    func place(_ finding: Finding) -> Int {
      if finding.code == .versions { return .max }
      return facts.lag.regions.firstIndex { $0.name == region(of: finding) } ?? facts.lag.regions.count
    }
    return Dictionary(grouping: Finding.all(in: facts, thresholds), by: place).sorted { $0.key < $1.key }
      .flatMap(\.value).compactMap { DoctorRow($0) }
  }

  init?(_ finding: Finding) {
    guard let name = Self.name(of: finding) else { return nil }
    let owner: String = Self.region(of: finding) ?? finding.subject.namespace ?? "mesh"
    (of, check, found) = (owner + (finding.subject.broker.map { " \($0)" } ?? ""), name, finding.text)
    // A pause is intended, and a renewal that is not overdue may be scheduled.
    let isFault: Bool = finding.severity > .notice && ![.pause, .certificateRenewal].contains(finding.code)
    status = isFault ? .fail : finding.severity == .ok ? .ok : .notice
    advice = isFault ? finding.remedy : nil
    hint = status == .notice && !finding.remedy.isEmpty ? finding.remedy : nil
    let pasteable: [String] = Remedy(finding.remedy).commands
    commands = pasteable.isEmpty ? nil : pasteable
  }

  private static func region(of finding: Finding) -> String? {
    finding.code == .loss || finding.code == .relayedLoss ? finding.subject.to : finding.subject.region
  }

  /// Nil for the findings that depend on the thresholds of `meridian lag`, that another row repeats, or of operations.
  private static func name(of finding: Finding) -> String? {
    let to: String = finding.subject.to ?? ""
    return switch finding.code {
    case .region, .clock, .storage, .settings, .owners, .copies, .versions, .retention, .members, .etcd, .revocations,
      .witness:
      finding.code.rawValue
    case .link, .path, .canary: "\(finding.code.rawValue) to \(to)"
    case .wouldSkip: "subscriptions to \(to)"
    case .gap: "gaps to \(to)"
    case .linkWarning: "sync to \(to)"
    case .closed: "open to clients"
    case .restore, .refill: finding.code.rawValue
    case .address: "names and ports"
    case .refusedReplicator: "replication from Pulsar"
    case .heldBackTopic, .abandonedTransaction, .crossNamespaceTransactions: "transaction"
    case .objectStore: "object store"
    case .orphanedLedgers: "orphaned ledgers"
    case .certificate, .certificateRenewal: "certificate"
    case .pause: "replication pause"
    case .quorumState: "replication quorum"
    case .backlogLimit: "backlog limit"
    case .backup: "backup"
    case .lagTarget: "lag target"
    case .bottleneck: "bottleneck"
    case .diskSpace: "disk space"
    case .doubt, .discards, .order: "copy"
    case .messageIDs: "message IDs"
    case .sharedAddress: "client address"
    case .epochs: "failover epochs"
    case .autoFailover: "automatic failover"
    case .missingTopic: "missing topic"
    case .stuckProducer: "stuck producer"
    case .stalledConsumer: "stalled consumer"
    case .cursor: "replication cursor"
    case .loss, .relayedLoss: "lost messages"
    case .withheld: "withheld messages"
    case .blockedRelay: "relay"
    case .relayTopology: "relay topology"
    case .oneSided: "one-sided replication"
    case .missingClients: "clients"
    case .policyDrift: "policy drift"
    case .unchecked, .truncatedReport: "not checked"
    default: nil
    }
  }
}
