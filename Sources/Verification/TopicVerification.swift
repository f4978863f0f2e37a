import Catalog
import EventLoops
import LogModel

/// Drives the verification of one topic partition: waits for messages in flight, scans each copy, and lists the buckets
/// that differ.
///
/// The comparison ends at the newest message that any region had at its start. Only a range of origin positions whose
/// sums differ is read again and listed entry by entry.
struct TopicVerification: Sendable {
  private let topic: TopicName
  private let verifier: Verifier
  private var deadline: NIODeadline = .now()
  private var survey: TopicSurvey = TopicSurvey([:])
  private var scans: [String: ScannedCopy] = [:]
  private var report: VerifyReport = VerifyReport()

  /// Fixes where the comparison ends.
  init(starting topic: TopicName, _ verifier: Verifier) async throws {
    (self.topic, self.verifier) = (topic, verifier)
    survey = TopicSurvey(try await copies(in: Array(verifier.sites.keys)))
    survey.denied = verifier.denied
    deadline = .now() + verifier.wait
  }

  /// How many entries there are to read.
  var entries: Double { survey.members.reduce(0) { $0 + Double(survey.copies[$1]?.entries ?? 0) } }

  mutating func finish(progress: @escaping @Sendable (Int) -> Void) async throws -> VerifyReport {
    guard !survey.members.isEmpty else {
      if report.notCompared.isEmpty { report.outside.unreplicatedTopics = 1 }
      return report
    }
    try await settle()
    try await awaitOutcomes()
    report.schemas = survey.schemaDifferences
    scans = try await ask(survey.members) { [self] in try await scan($0, $1, progress) }
    (report.topics, report.regions) = (1, scans.keys.sorted())
    report.late = scans.filter { $1.lateMessages > 0 }.map {
      .init(topic: topic, region: $0, messages: $1.lateMessages)
    }
    var trimmed: Set<String> = []
    let buckets: Set<DigestBucket> = Set(scans.values.flatMap(\.buckets.keys))
    for (origin, own) in Dictionary(grouping: buckets, by: \.origin).sorted(by: { $0.key < $1.key }) {
      var comparison: OriginComparison = OriginComparison(origin, of: topic, survey: survey, scans: scans)
      do {
        for bucket in own.sorted() { try await compare(bucket, &comparison) }
      } catch let failure as SiteFailure {
        try tolerate(failure)
      }
      report.add(comparison.finish())
      trimmed.formUnion(comparison.trimmedRegions)
    }
    let origins: Int = Set(buckets.map(\.origin)).count
    if survey.heldBack.isEmpty,
      survey.needsTables(origins: origins) || scans.values.contains(where: { !$0.compactedThrough.isEmpty })
    {
      trimmed.subtract(try await compareTables())
    }
    for region in trimmed where !report.origins.contains(where: { $0.regions[region] != nil }) {
      omit(region, "it retains none of the messages that the other regions hold")
    }
    noteOutside()
    return report
  }

  private mutating func settle() async throws {
    var backoff: TimeAmount = .milliseconds(50)
    while true {
      // The answers of one round are not simultaneous: a cursor can be newer than its destination's log end.
      let isLastRound: Bool = survey.isSettled || .now() >= deadline
      if !isLastRound { try await pause(for: min(backoff, deadline - .now())) }
      survey.copies = try await copies(in: Array(survey.copies.keys))
      if isLastRound, survey.isSettled || .now() >= deadline { return }
      backoff = min(backoff + backoff, .seconds(1))
    }
  }

  private mutating func awaitOutcomes() async throws {
    survey.fixStoredEnds()
    var backoff: TimeAmount = .milliseconds(50)
    while !survey.heldBack.isEmpty, .now() < deadline {
      try await pause(for: min(backoff, deadline - .now()))
      survey.copies = try await copies(in: Array(survey.copies.keys))
      backoff = min(backoff + backoff, .seconds(1))
    }
    for region in survey.heldBack {
      omit(region, "its newest messages are in flight, because a transaction is undecided; repeat the command later")
    }
  }

  private func scan(_ region: String, _ site: ThrottledSite, _ progress: (Int) -> Void) async throws -> ScannedCopy {
    var scan: ScannedCopy = ScannedCopy(retention: survey.copies[region]?.retention ?? RetentionState())
    let end: Position = survey.copies[region]?.end ?? .earliest
    try await site.read(topic, request(after: scan.retention.trimmedThrough, through: end)) { page in
      scan.add(page)
      progress(page.entriesRead)
    }
    return scan
  }

  private func compare(_ bucket: DigestBucket, _ comparison: inout OriginComparison) async throws {
    var held: [String: [OriginDigest]] = scans.compactMapValues { $0.buckets[bucket] }
    if !comparison.isConclusive(held, listsLacks: verifier.export != nil) {
      for (region, digests) in held.sorted(by: { $0.key < $1.key }) {
        let places: [EntryPlace] = digests.flatMap { [$0.first, $0.last] }
        var (entries, narrowed): ([OriginDigest], RetentionState?) = ([], nil)
        try await verifier.sites[region]?.read(topic, request(bucket, around: places)) { page in
          if page.wasOvertaken { (entries, narrowed) = ([], page.retention) }
          entries += page.digests
        }
        held[region] = entries
        guard let narrowed, var end = places.map(\.position).max() else { continue }
        end.entryID &+= 1
        comparison.narrow(region, to: entries.first?.first.position ?? end, narrowed)
      }
    }
    try await export(comparison.compare(held), of: bucket)
  }

  private func export(_ lacks: [OriginComparison.Lack], of bucket: DigestBucket) async throws {
    guard let write = verifier.export else { return }
    var rest: ArraySlice<OriginComparison.Lack> = lacks[...]
    while let holder = rest.first?.holder {
      let run: ArraySlice<OriginComparison.Lack> = rest.prefix { $0.holder == holder }
      rest = rest.dropFirst(run.count)
      var wanted: [Position: [String]] = Dictionary(run.map { ($0.place.local, $0.regions) }, uniquingKeysWith: +)
      var request: DigestRequest = request(bucket, around: run.map(\.place))
      request.export = Set(run.map(\.place.position.entryID))
      try await verifier.sites[holder]?.read(topic, request) { page in
        for entry in page.digests {
          guard let data = entry.data, let regions = wanted.removeValue(forKey: entry.first.local) else { continue }
          try write(.init(topic: topic, heldBy: holder, position: entry.first.local, data: data, missingIn: regions))
        }
      }
      guard wanted.isEmpty else {
        throw SiteFailure(region: holder, reason: "it trimmed messages before they were exported")
      }
    }
  }

  private mutating func noteOutside() {
    report.outside.newer = scans.values.map(\.newerMessages).max() ?? 0
    let pulsar: [String: Int] = scans.values.reduce([:]) { $0.merging($1.pulsarMessages, uniquingKeysWith: max) }
    report.outside.fromPulsar = pulsar.values.reduce(0, +)
    // Two receivers can lack the same message, so an origin is needed even if nothing is replicated to it.
    let origins: [String] = scans.values.flatMap { $0.starts.keys.map(\.region) }
    let needed: Set<String> = Set(survey.copies.values.flatMap(\.destinations.keys) + origins).union(pulsar.keys)
    for region in needed.subtracting(verifier.excluded) where verifier.sites[region] == nil {
      report.notCompared.append(.init(region: region, reason: verifier.absence(region)))
    }
  }

  /// Returns the regions whose keys were compared.
  private mutating func compareTables() async throws -> Set<String> {
    var sites: [String: ThrottledSite] = verifier.sites.filter { scans[$0.key] != nil }
    for (region, copy) in survey.copies where sites[region] != nil && copy.exists && copy.table == nil {
      omit(region, "its release cannot compare compacted topics")
      (sites[region], report.outside.compactedTopics) = (nil, 1)
    }
    guard sites.count > 1 else { return [] }
    var comparison: TableComparison = TableComparison(topic, survey: survey, sites: sites)
    do { try await comparison.run() } catch let failure as SiteFailure {
      try tolerate(failure)
      return []
    }
    var found: VerifyReport = comparison.report
    if !found.differences.isEmpty {
      // A compaction can remove a value together with the newer deletion that would have excluded its key.
      for (region, copy) in try await copies(in: Array(sites.keys)) where survey.isChanging(region, now: copy) {
        omit(region, "its compacted topic changed during the comparison; repeat the command")
        found.differences = []
      }
    }
    report.add(found)
    return found.comparedKeys > 0 ? Set(sites.keys) : []
  }

  private func request(after: Position, through: Position) -> DigestRequest {
    DigestRequest(
      after: after, through: through, windows: survey.ends.map { .init(origin: $0, through: $1) },
      regions: verifier.sites.keys.sorted())
  }

  private func request(_ bucket: DigestBucket, around places: [EntryPlace]) -> DigestRequest {
    let locals: [Position] = places.map(\.local)
    var request: DigestRequest = request(after: locals.min() ?? .earliest, through: locals.max() ?? .earliest)
    request.after.entryID &-= 1
    request.bucket = bucket
    return request
  }

  private mutating func copies(in regions: [String]) async throws -> [String: TopicCopy] {
    try await ask(regions) { [topic] in try await $1.copy(of: topic) }
  }

  /// Asks the regions in parallel. One that fails is reported as not compared, and left out.
  private mutating func ask<Value: Sendable>(
    _ regions: [String], _ work: @escaping @Sendable (String, ThrottledSite) async throws -> Value
  ) async throws -> [String: Value] {
    let sites: [(key: String, value: ThrottledSite)] = verifier.sites.filter { regions.contains($0.key) }
    let answers: [Result<Value, SiteFailure>] = try await sites.concurrentMap { region, site in
      do { return .success(try await work(region, site)) } catch let failure as SiteFailure {
        return .failure(failure)
      }
    }
    var values: [String: Value] = [:]
    for (region, answer) in zip(sites.map(\.key), answers) {
      do { values[region] = try answer.get() } catch { try tolerate(error) }
    }
    return values
  }

  /// An export must not continue, because its file would look complete.
  private mutating func tolerate(_ failure: SiteFailure) throws(ExportFailure) {
    guard verifier.export == nil else { throw ExportFailure(topic: topic, cause: failure) }
    report.notCompared.append(.init(region: failure.region, topic: topic, reason: failure.reason, isFailure: true))
  }

  private mutating func omit(_ region: String, _ reason: String) {
    report.notCompared.append(.init(region: region, topic: topic, reason: reason))
  }
}
