import Catalog
import LogModel
import TestSupport
import Testing

@testable import Failover

@Suite(.oneCore) struct TopicCopiesTests {
  private let us = TopicTally.Origin(region: "us", incarnation: 1)
  private let eu = TopicTally.Origin(region: "eu", incarnation: 2)

  private func at(_ entry: Int64) -> Position { Position(ledgerID: 7, entryID: entry) }

  /// `us` has published ten entries, and `eu` has received the last one.
  private func copies(_ change: (inout TopicTally) -> Void = { _ in }) throws -> TopicCopies {
    var (source, copy) = (TopicTally(of: us), TopicTally(of: eu))
    (source.published, source.end) = (10, at(9))
    (copy.received, copy.end, copy.watermarks) = (10, at(9), [us: at(9)])
    change(&copy)
    return TopicCopies(topic: try TopicName("persistent://a/b/c"), all: [copy, source])
  }

  private func scan(_ copies: TopicCopies, eu: [Int64], us: [Int64] = Array(0...9)) -> RegionDifference.Kind? {
    var scans: [DigestScan] = []
    for _ in 0..<2 {
      scans = [eu, us].map { entries in
        var scan = DigestScan(through: .latest, ends: copies.ends, after: scans)
        for entry in entries { _ = scan.add(ScannedEntry(of: self.us, at: at(entry))) }
        return scan
      }
    }
    return copies.difference(in: scans)?.kind
  }

  @Test func aLaterEntryDoesNotMakeUpForAMissingOne() throws {
    let (equal, ahead) = (try copies(), try copies { $0.watermarks[us] = at(10) })
    #expect(equal.isComplete(equal.all[0]) && !ahead.isComplete(ahead.all[0]))
  }

  @Test func onlyTrimmingExcusesMissingHistory() throws {
    let trimmed = try copies { $0.trimmedThrough = at(3) }
    #expect(scan(trimmed, eu: Array(4...9)) == nil)
    #expect(scan(trimmed, eu: []) == nil)
    #expect(scan(trimmed, eu: [4, 5, 7, 8, 9]) == .messages)
    #expect(scan(try copies(), eu: Array(4...9)) == .messages)
    let skipped = try copies {
      $0.trimmedThrough = at(3)
      $0.gaps["us"] = [.init(from: at(0), through: at(2), recordedAtMs: 0, reason: .skipped)]
    }
    #expect(scan(skipped, eu: Array(4...9)) == .messages)
  }

  @Test func scansComparePositionsUpToTheTally() throws {
    #expect(scan(try copies(), eu: [0, 1, 4, 9], us: [0, 2, 3, 9]) == .messages)
    #expect(scan(try copies(), eu: [0, 2, 9], us: [0, 2, 9, 10]) == nil)
  }

  @Test func aSubscriptionThatTheTargetCreatedAgainIsLate() throws {
    var first = TopicTally.Subscription(name: "s", isReplicated: true)
    (first.startedIn, first.startedAtMs) = ("eu", 900_000)
    let all = try copies { $0.subscriptions = [first] }
    func verdict(_ own: TopicTally.Subscription...) -> RegionDifference.Kind? {
      var target = all.all[1]
      target.subscriptions = own
      do { try all.requireSubscriptions(in: target, activeSinceMs: 1_000_000) } catch { return error.kind }
      return nil
    }
    var second = first
    (second.startedIn, second.startedAtMs) = ("us", 1_000_500)
    #expect(verdict() == .unchecked && verdict(first) == nil && verdict(second) == .lateSubscription)
    second.generation = 1_000_500
    #expect(verdict(second) == nil, "a seek replaces the first start")
  }
}
