import TestSupport
import Testing
import TopicLog

@testable import Verification

@Suite(.oneCore) struct CompactedTailTests {
  private func at(_ entry: Int64) -> Position { Position(ledgerID: 7, entryID: entry) }

  /// `us` has trimmed entry 5 and sent all that it has. `eu` has its entries up to 3.
  private func absence(of entry: Int64, confirmed: Int64 = 3, isCompacted: Bool = true) -> AbsenceRules.Absence {
    var us = TopicCopy(origin: MessageOrigin(region: "us", incarnation: 1), plan: nil)
    var eu = TopicCopy(origin: MessageOrigin(region: "eu", incarnation: 2), plan: nil)
    var stream = TopicCopy.Destination()
    (stream.passed, stream.confirmed) = (at(9), at(confirmed))
    (us.hasNamespace, us.destinations, us.hasCompactedHistory) = (true, ["eu": stream], isCompacted)
    (us.table, us.retention.trimmedThrough) = (.init(isCompacted: isCompacted, horizon: at(9)), at(5))
    (eu.exists, eu.watermarks) = (true, [.init(us.origin, at(3))])
    return AbsenceRules(
      "eu", us.origin, survey: TopicSurvey(["us": us, "eu": eu]), scan: ScannedCopy(retention: eu.retention)
    ).absence(at: EntryPlace(position: at(entry), local: at(entry), storedAtMs: 1))
  }

  @Test func theLastMessagesOfAnOriginAreNotMissingIfCompactionRemovedThem() {
    let missing = AbsenceRules.Absence.difference(.missing, reason: nil)
    #expect(absence(of: 5) == .beyondRetention)
    #expect(absence(of: 6) == missing)
    #expect(absence(of: 5, confirmed: 5) == missing)
    #expect(absence(of: 5, isCompacted: false) == missing)
    #expect(absence(of: 2) == .difference(.missing, reason: "within its retention"))
  }
}
