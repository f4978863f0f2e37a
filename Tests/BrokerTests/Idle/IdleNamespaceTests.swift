import Bytes
import TestSupport
import Testing

@testable import Broker

extension IdleNamespace {
  /// The due topics of all shards, in order.
  fileprivate mutating func take(_ job: IdleProfile.Job, at nowMs: Int64, retryMs: Int64 = 1_000_000) -> [String] {
    dueShards(job, nowMs: nowMs).flatMap { takeDue(job, in: $0, nowMs: nowMs, retryMs: retryMs) }.map(\.text).sorted()
  }
}

@Suite(.oneCore) struct IdleNamespaceTests {
  @Test func aTopicIsDueForItsJobOnlyAndNeverEarly() {
    var topics = IdleNamespace()
    topics.put(Name("soon"), IdleProfile(), nil, dueMs: 1001)
    topics.put(Name("never"), IdleProfile(), nil, dueMs: nil)
    topics.put(Name("visit"), IdleProfile(job: .visit), nil, dueMs: 0)
    #expect(topics.dueShards(.examine, nowMs: 1999).isEmpty)
    #expect(topics.take(.examine, at: 2000) == ["soon"])
    #expect(topics.take(.replicate, at: 2000).isEmpty)
    #expect(topics.take(.visit, at: 2000) == ["visit"])
  }

  @Test func aTakenTopicIsDueAgainUntilItsRecordChanges() {
    var topics = IdleNamespace()
    for name in ["done", "failed", "loaded"] { topics.put(Name(name), IdleProfile(), nil, dueMs: 0) }
    #expect(topics.take(.examine, at: 0, retryMs: 5000).count == 3)
    topics.put(Name("done"), IdleProfile(), nil, dueMs: nil)
    topics.remove(Name("loaded"))
    #expect(topics.dueShards(.examine, nowMs: 4999).isEmpty)
    #expect(topics.take(.examine, at: 5000) == ["failed"])
    #expect(topics.dueShards(.examine, nowMs: 6000).isEmpty)
  }

  @Test func namesThatDifferOnlyInNormalizationAreTwoTopics() {
    var topics = IdleNamespace()
    for name in ["\u{e9}", "e\u{301}"] { topics.put(Name(name), IdleProfile(), nil, dueMs: nil) }
    #expect(topics.totals.topics == 2)
  }

  /// Compares random operations with a dictionary that computes every answer from all its topics.
  @Test(arguments: UInt64(1)...3) func sumsAndSchedulesMatchAModel(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    var (topics, nowMs): (IdleNamespace, Int64) = (IdleNamespace(), 0)
    var model: [String: (profile: IdleProfile, summary: IdleSummary?, dueMs: Int64?)] = [:]
    for _ in 0..<1000 {
      let name = "t\(Int.random(in: 0..<100, using: &random))"
      let job = try #require(IdleProfile.Job.allCases.randomElement(using: &random))
      let count = Int.random(in: 0..<3, using: &random)
      switch Int.random(in: 0..<10, using: &random) {
      case 0..<4:
        let profile = IdleProfile(job: job, subscriptions: count)
        let summary = Bool.random(using: &random) ? IdleSummary.random(using: &random) : nil
        let dueMs: Int64? = Bool.random(using: &random) ? nowMs + Int64.random(in: 0..<9000, using: &random) : nil
        topics.put(Name(name), profile, summary, dueMs: dueMs)
        model[name] = (profile, summary, dueMs)
      case 4:
        topics.remove(Name(name))
        model[name] = nil
      case 5:
        topics.update(Name(name)) { $0.storageSize = 7 }
        model[name]?.summary?.storageSize = 7
      case 6:
        // The new profile of one group is the old profile of another.
        func change(_ profile: IdleProfile) -> IdleProfile? {
          profile.subscriptions == count ? nil : IdleProfile(job: job, subscriptions: (profile.subscriptions + 1) % 3)
        }
        topics.reschedule(change)
        for (name, old) in model { if let new = change(old.profile) { model[name] = (new, old.summary, 0) } }
      default:
        nowMs += 1000
        let due = model.filter { $0.value.profile.job == job && $0.value.dueMs ?? .max <= nowMs }.keys.sorted()
        let taken = topics.take(job, at: nowMs, retryMs: nowMs + 5000)
        try #require(taken == due)
        for name in due { model[name]?.dueMs = nowMs + 5000 }
      }
      try #require(topics[Name(name)]?.profile == model[name]?.profile)
      try #require(topics[Name(name)]?.summary == model[name]?.summary)
      try #require(topics.totals == totals(of: model.values.map(\.summary)))
      let profiles = Dictionary(uniqueKeysWithValues: topics.profiles.map { ($0.profile, $0.topics) })
      try #require(profiles == Dictionary(model.values.map { ($0.profile, 1) }, uniquingKeysWith: +))
    }
    #expect(topics.names.map(\.text).sorted() == model.keys.sorted())
  }

  private func totals(of summaries: [IdleSummary?]) -> IdleNamespace.Totals {
    var totals = IdleNamespace.Totals(topics: summaries.count)
    for case let summary? in summaries {
      totals.subscriptions += summary.subscriptions.count
      totals.storageSize &+= summary.storageSize
      totals.offloadedSize &+= summary.offloadedSize
      totals.backlogSize &+= summary.backlogSize
      for subscription in summary.subscriptions { totals.backlogEntries &+= subscription.backlogEntries }
    }
    return totals
  }
}
