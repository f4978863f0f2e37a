import AdminClient
import Catalog
import EventLoops
import MeshHealth
import Verification

/// Compares the messages that the regions store. It changes nothing.
package struct VerifyOperation: MeshOperation {
  package struct Plan: OperationPlan {
    package let steps: [String]
    fileprivate let answers: RegionAnswers<VerifyRegion>
    fileprivate let topics: [TopicName]
    fileprivate let omissions: [VerifyReport.Omission]

    /// What is already known not to be compared.
    package var findings: [Finding] {
      omissions.map { Finding(.operation, .unknown, of: .init(region: $0.region), $0.reason) }
    }
  }

  /// In entries. The total is an estimate.
  package struct Progress: Sendable {
    package let done: Int
    package let total: Int
  }

  /// Whether each selected region must answer, even one that does not seem to share the namespace.
  package var requiresAll: Bool = true
  package var excluded: Set<String> = []
  package var maximumTopics: Int = .max
  /// For the first answers only. Later calls load topics and read from storage.
  package var timeout: Duration = .seconds(10)
  /// How long to wait for messages in flight.
  package var wait: Duration = .seconds(10)
  package var bytesPerSecond: Int = Verifier.defaultBytesPerSecond
  /// Receives the entries that a region lacks.
  package var export: (@Sendable (Verifier.ExportedEntry) throws -> Void)?

  private let namespace: NamespaceName
  private let topic: TopicName?
  private let regions: RegionSet

  package init(_ namespace: NamespaceName, topic: TopicName? = nil, in regions: RegionSet) {
    (self.namespace, self.topic, self.regions) = (namespace, topic, regions)
  }

  package func plan() async throws -> Plan {
    let answers: RegionAnswers<VerifyRegion> = try await RegionAnswers(
      regions, for: .verify, excluding: excluded, timeout: timeout
    ) {
      try await VerifyRegion(asking: $0, $1, about: namespace, topic: topic, maximumTopics: maximumTopics)
    }
    let topics: [TopicName] = Set(answers.all.flatMap(\.listing.topics)).filter { $0.namespace == namespace }.sorted()
    var omissions: [VerifyReport.Omission] = missingRegions(answers).map {
      .init(region: $0, reason: answers.absence(of: $0))
    }
    if topics.isEmpty, !answers.all.isEmpty {
      let lacking: String =
        answers.all.allSatisfy { $0.listing.destinations == nil }
        ? "the namespace \(namespace)" : topic.map { "the topic \($0)" } ?? "a persistent topic in \(namespace)"
      omissions.append(.init(region: nil, reason: "none of the responding regions has \(lacking)"))
    }
    let steps: [String] = [
      "Read \(topics.count) topic\(topics.count == 1 ? "" : "s") in each region, "
        + "at up to \(bytesPerSecond < 1 << 20 ? "\(bytesPerSecond >> 10) KiB" : "\(bytesPerSecond >> 20) MiB") per second",
      "Compare the digests of the messages",
    ]
    return Plan(steps: steps, answers: answers, topics: topics, omissions: omissions)
  }

  package func run(_ plan: Plan, progress: @escaping @Sendable (Progress) -> Void) async throws -> VerifyReport {
    var sites: [String: any VerifySite] = [:]
    for region in plan.answers.all { sites[region.client.name] = region }
    var verifier: Verifier = Verifier(sites: sites, bytesPerSecond: bytesPerSecond)
    (verifier.excluded, verifier.wait, verifier.export) = (excluded, TimeAmount(wait), export)
    verifier.denied = await absentRules(plan.answers)
    verifier.absence = { plan.answers.absence(of: $0) }
    verifier.progress = { progress(Progress(done: $0, total: $1)) }
    return try await verifier.verify(plan.topics, omissions: plan.omissions)
  }

  /// The regions that each origin denies, if one of the namespace's regions has not answered.
  private func absentRules(_ answers: RegionAnswers<VerifyRegion>) async -> [String: Set<String>] {
    let peers: [String] = answers.all.flatMap { ($0.listing.destinations ?? []) + $0.sources }
    guard peers.contains(where: { answers[$0] == nil }) else { return [:] }
    let path: String = AdminPath.meridian(["mesh", "reports"])
    var reports: [MeshReports] = []
    for region in answers.all {
      // Without the reports, which a tenant admin may not read, withheld messages count as missing.
      if let answer = try? await region.client.client.get(path, as: MeshReports.self) { reports.append(answer) }
    }
    return OriginRules(of: namespace.description, in: reports).denied
  }

  /// The names or addresses that affect the verdict even if no listed topic needs them.
  private func missingRegions(_ answers: RegionAnswers<VerifyRegion>) -> [String] {
    // Such a region can have topics that no other region lists.
    let peers: [String] = answers.all.flatMap { ($0.listing.destinations ?? []) + $0.sources }
    let absent: Set<String> = Set(peers.filter { answers[$0] == nil }).subtracting(excluded)
    guard requiresAll || answers.all.isEmpty else { return absent.sorted() }
    let witnesses: [String] = answers.all.flatMap(\.witnesses)
    let failed: Set<String> = Set(regions.selected.map(\.label)).intersection(answers.failures.keys)
      .subtracting(witnesses + witnesses.flatMap(answers.urls))
    return absent.union(failed.subtracting(absent.union(excluded).flatMap(answers.urls))).sorted()
  }
}

extension RegionAnswers<VerifyRegion> {
  fileprivate func absence(of name: String) -> String {
    failure(of: name)
      ?? "no context or address of this region answered; add one with `meridian context add` or --admin-url"
  }
}
