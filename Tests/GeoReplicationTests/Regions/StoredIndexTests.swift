import EventLoops
import MetadataStore
import TestSupport
import Testing

@testable import Broker
@testable import Catalog
@testable import Topics

/// A broker that starts takes its unloaded topics from the pages of its index, unless they have changed.
@Suite(.oneCore, .virtualTime) struct StoredIndexTests {
  /// A size that no topic has, which shows that a record came from a page.
  private static let mark: Int64 = 7_777_777

  private let topics: [TopicName]
  private var namespace: NamespaceName { topics[0].namespace }

  init() throws { topics = try ["a", "b", "c", "d", "e", "f é", "g"].map { try GeoPair.topic($0) } }

  @Sendable private static func configure(_ configuration: inout BrokerConfiguration) {
    configuration.topicIdleUnloadTime = .seconds(2)
    (configuration.idlePageSize, configuration.idlePageInterval) = (2, .seconds(1))
  }

  private func pages(in region: GeoRegion) async throws -> [String: IdlePage] {
    let context = region.broker.context
    let basis = try #require(context.idlePageBasis(of: namespace, replicates: true))
    return try await context.metadata.list(prefix: IdlePageRange.prefix(of: namespace)).reduce(into: [:]) {
      $0[$1.key] = IdlePage($1.value, basis: basis.digest)
    }
  }

  private func waitForPages(in region: GeoRegion) async {
    // A failed read counts as no pages.
    await eventually(within: .seconds(40)) {
      (try? await pages(in: region))?.values.map(\.entries.count).reduce(0, +) == topics.count
    }
  }

  /// Runs `body` when all topics are in pages. It gets copies of those pages that have the mark.
  private func withPages(_ body: (GeoPair, [String: [UInt8]]) async throws -> Void) async throws {
    try await GeoPair.with(
      configureUS: Self.configure, configureEU: Self.configure,
      body: { pair in
        for topic in topics { try await TestProducer("us", to: topic, in: pair.us).send(2) }
        await waitForPages(in: pair.us)
        let marked = try await pages(in: pair.us).mapValues { page in
          var page = page
          for (fingerprint, entry) in page.entries {
            var summary = try #require(IdleSummary(packed: entry.summary))
            summary.storageSize = Self.mark
            page.entries[fingerprint]?.summary = summary.packed
          }
          return page.encoded
        }
        try await body(pair, marked)
      })
  }

  /// Restarts a region with these pages, whatever has happened since, and returns the topics that it took from them.
  private func restart(_ region: GeoRegion, with pages: [String: [UInt8]]) async throws -> [TopicName] {
    let store = region.broker.context.metadata
    try await region.stop()
    for key in try await store.keys(prefix: IdlePageRange.root) { try await store.delete(key) }
    for (key, value) in pages.sorted(by: { $0.key < $1.key }) { try await store.put(key, value) }
    try await region.start()
    await eventually { region.broker.idleTopics.listings[namespace] != nil }
    return topics.filter { region.broker.idleTopics[$0]?.summary?.storageSize == Self.mark }
  }

  @Test func pagesSayWhatAnExaminationSays() async throws {
    try await withPages { pair, pages in
      #expect(pages.count > 1)
      let before = topics.map { pair.us.broker.idleTopics[$0]?.profile }
      let restored = try await restart(pair.us, with: pages)
      #expect(restored == topics)
      #expect(topics.map { pair.us.broker.idleTopics[$0]?.profile } == before)
      await eventually { await pair.link(from: pair.us)?.behindMessages == 0 }
      #expect(await pair.link(from: pair.us)?.topics == topics.count)
    }
  }

  @Test func anOldPageHidesNoBacklogAndRevivesNoTopic() async throws {
    try await withPages { pair, pages in
      for relay in [pair.toEU, pair.toUS] {
        try await relay.setRefusing(true)
        try await relay.reset()
      }
      try await TestProducer("late", to: topics[0], in: pair.us).send(5)
      try await pair.us.broker.context.metadata.delete("/topics/" + topics[1].storagePath)
      #expect(try await restart(pair.us, with: pages) == Array(topics[2...]))
      #expect(pair.us.broker.idleTopics[topics[1]] == nil)
      #expect(await pair.link(from: pair.us)?.behindMessages != 0)

      for relay in [pair.toEU, pair.toUS] { try await relay.setRefusing(false) }
      await eventually(within: .seconds(60)) { await pair.link(from: pair.us)?.behindMessages == 0 }
      #expect(try await pair.eu.stored(topics[0]).count(where: { $0.producer == "late" }) == 5)
    }
  }

  @Test func changedPoliciesAndDamageAreMisses() async throws {
    try await withPages { pair, pages in
      #expect(try await restart(pair.us, with: pages.mapValues { Array($0.dropLast()) }) == [])
      await waitForPages(in: pair.us)

      try await pair.us.policies.updateNamespace(namespace) {
        $0.deduplicationEnabled = $0.deduplicationEnabled != true
      }
      #expect(try await restart(pair.us, with: pages) == [])
    }
  }

  @Test func pagesThatAnEarlierReleaseLeftBehindAreRemoved() async throws {
    try await withPages { pair, _ in
      let store = pair.us.broker.context.metadata
      let orphan = IdlePageRange.prefix(of: try NamespaceName("a/deleted"))
      try await store.put(orphan, [1])
      // A failed read counts as a page.
      await eventually(within: .seconds(120)) { (try? await store.keys(prefix: orphan)) == [] }
    }
  }
}
