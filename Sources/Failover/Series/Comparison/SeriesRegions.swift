import Catalog
import EventLoops

/// Makes ``SeriesCall``s in the regions of a namespace, and repeats them while they make progress.
struct SeriesRegions: Sendable {
  /// How many topics are read at a time.
  static let scansAtOnce: Int = 8

  let namespace: NamespaceName
  let epoch: Int
  let sites: [String: any FailoverSite]
  /// How long a region may go without progress.
  var patience: TimeAmount = .seconds(10)
  /// Whether a failed call is repeated for that long, so that one fault does not undo a long comparison.
  var retries: Bool = true

  var names: [String] { sites.keys.sorted() }

  func ask(_ call: SeriesCall, in region: String) async throws -> SeriesAnswer {
    try Task.checkCancellation()
    guard let site = sites[region] else { throw RegionDifference(.unchecked, in: region, "cannot be reached") }
    var deadline: NIODeadline?
    while true {
      do { return try await site.series(call, in: namespace) } catch {
        let limit: NIODeadline = deadline ?? (NIODeadline.now() + patience)
        guard retries, .now() < limit else { throw RegionDifference(error, in: region) }
        deadline = limit
        try await pause(for: .milliseconds(200))
      }
    }
  }

  func requireUnmarked(_ region: String, inSeries id: Int64) async throws {
    guard let mark = try await ask(.standing(attempt: id), in: region).mark else { return }
    var difference = RegionDifference(.marked, in: region, "is marked")
    (difference.topic, difference.text) = (mark.topic, mark.description)
    throw difference
  }

  /// Returns when every broker of a region is in the epoch, and has applied the stored policies to its topics.
  func applyPolicies(in region: String) async throws {
    let deadline: NIODeadline = .now() + patience
    while let problem = try await ask(.work(job: .tally, topics: [], epoch: epoch), in: region).problem {
      guard .now() < deadline else {
        throw RegionDifference(.unchecked, in: region, "could not be checked: \(problem)")
      }
      try await pause(for: .milliseconds(100))
    }
  }

  /// The topics of all regions. Pulsar's system topics are never replicated, and keep local IDs.
  func batches(onlyLoaded: Bool = false) async throws -> [[TopicName]] {
    let lists: [[TopicName]] = try await names.concurrentMap { try await topics(in: $0, onlyLoaded: onlyLoaded) }
    return Self.batches(of: Set(lists.joined()).filter { !$0.isSystemTopic }.sorted())
  }

  static func batches(of topics: [TopicName]) -> [[TopicName]] {
    stride(from: 0, to: topics.count, by: SeriesCall.maximumTopics).map {
      Array(topics[$0...].prefix(SeriesCall.maximumTopics))
    }
  }

  private func topics(in region: String, onlyLoaded: Bool) async throws -> [TopicName] {
    var all: [TopicName] = []
    while true {
      let page: RefillListing = try require(await ask(.list(after: all.last), in: region).listing, from: region)
      guard !onlyLoaded else { return page.loaded }
      all += page.stored
      guard page.stored.count == RefillListing.pageSize else { return all }
    }
  }

  func copies(of topics: [TopicName]) async throws -> [TopicCopies] {
    let tallies: [[TopicTally]] = try await names.concurrentMap { region in
      try await finish(.tally, for: topics, in: region).map {
        try require($0.tally?.region == region ? $0.tally : nil, from: region)
      }
    }
    return topics.indices.map { index in TopicCopies(topic: topics[index], all: tallies.map { $0[index] }) }
  }

  func finish(_ scan: TailScan, of topic: TopicName, in region: String) async throws -> TailScan {
    var scan: TailScan = scan
    while scan.next != nil {
      scan = try require(await finish(.tail(scan: scan), for: [topic], in: region)[0].tail, from: region)
    }
    return scan
  }

  func finish(_ scan: DigestScan, of topic: TopicName, in region: String) async throws -> DigestScan {
    var scan: DigestScan = scan
    while scan.next != nil {
      scan = try require(await finish(.digest(scan: scan), for: [topic], in: region)[0].digest, from: region)
    }
    return scan
  }

  /// Returns one result for each topic, in order.
  func finish(_ job: SeriesCall.Job, for topics: [TopicName], in region: String) async throws -> [SeriesAnswer.Result] {
    var done: [TopicName: SeriesAnswer.Result] = [:]
    var (open, deadline): ([TopicName], NIODeadline) = (topics, .now() + patience)
    while let first = open.first {
      let answer: SeriesAnswer = try await ask(.work(job: job, topics: open, epoch: epoch), in: region)
      for result in answer.results where result.isPartial != true { done[result.topic] = result }
      open.removeAll { done[$0] != nil }
      if !answer.results.isEmpty {
        deadline = .now() + patience
      } else if .now() < deadline {
        try await pause(for: .milliseconds(100))
      } else {
        let reason: String = answer.problem ?? "no broker has answered for \(first)"
        throw RegionDifference(.unchecked, in: region, "could not be checked: \(reason)")
      }
    }
    return topics.compactMap { done[$0] }
  }

  private func require<Value>(_ value: Value?, from region: String) throws -> Value {
    guard let value else { throw RegionDifference(.unchecked, in: region, "gave an incomplete answer") }
    return value
  }
}
