import Telemetry
import TestSupport
import Testing
import TopicLog

@testable import GeoReplication

@Suite(.oneCore) struct ReplicationAuditTests {
  private func at(_ entry: Int64) -> Position { Position(ledgerID: 1, entryID: entry) }

  @Test func theCursorPassesOnlyConfirmedEntries() {
    var audit = ReplicationAudit()
    #expect(audit.sending(at(1), isPermitted: true) == nil)
    #expect(audit.movingCursor(to: at(1))?.invariant == .exactlyOnce)
    audit.confirmed(through: at(1))
    #expect(audit.movingCursor(to: at(2)) == nil)
  }

  @Test(arguments: [0, 100]) func aRelayIsConfirmedInTheOriginsLogAndMovesInItsOwn(local: Int64) {
    var audit = ReplicationAudit()
    #expect(audit.sending(at(50), relayedFrom: at(local + 1), isPermitted: true) == nil)
    #expect(audit.sending(at(51), relayedFrom: at(local + 5), isPermitted: true) == nil)
    audit.confirmed(through: at(50))
    #expect(audit.movingCursor(to: at(local + 4)) == nil)
    #expect(audit.movingCursor(to: at(local + 5))?.invariant == .exactlyOnce)
    audit.confirmed(through: .latest)
    #expect(audit.firstUnconfirmed == nil)
  }

  @Test func aReplicatorPassesOnlyWhatItHasReadSinceItWasRewound() {
    var audit = CursorAudit(cursor: at(0))
    audit.passed(at(3))
    #expect(audit.movingCursor(to: at(3)) == nil)
    #expect(audit.movingCursor(to: at(4))?.invariant == .noSilentSkip)
    audit.rewound(to: at(1))
    #expect(audit.read(after: at(3), requested: at(4), first: at(4))?.invariant == .noSilentSkip)
    #expect(audit.read(after: at(1), requested: at(2), first: at(3))?.invariant == .safeTrim)
    #expect(audit.read(after: at(1), requested: at(2), first: at(2)) == nil)
  }

  @Test func onlyPermittedEntriesAreSentAndInOrder() {
    var audit = ReplicationAudit()
    audit.opened(watermark: at(5))
    #expect(audit.sending(at(5), isPermitted: true)?.invariant == .order)
    #expect(audit.sending(at(6), isPermitted: false)?.invariant == .permittedRegion)
  }
}
