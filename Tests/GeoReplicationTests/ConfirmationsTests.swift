import TestSupport
import Testing
import TopicLog

@testable import GeoReplication

@Suite(.oneCore) struct ConfirmationsTests {
  private let early = Position(ledgerID: 7, entryID: 1)
  private let late = Position(ledgerID: 7, entryID: 2)

  @Test func aTermHoldsOnlyForWhatTheRegionItselfHasConfirmed() {
    var confirmations = Confirmations()
    #expect(confirmations.promised(for: nil) == nil)
    confirmations.confirmed(through: early, promised: 3)
    #expect(confirmations.promised(for: early) == 3)
    #expect(confirmations.promised(for: late) == nil)
    confirmations.confirmed(through: nil, promised: 4)
    #expect(confirmations.promised(for: nil) == 4)
    #expect(confirmations.promised(for: early) == nil)
  }

  @Test func lostEntriesAreOwedUntilTheCursorIsBack() {
    var confirmations = Confirmations()
    #expect(!confirmations.areOwedAgain(after: .earliest))
    confirmations.rewound(from: late)
    confirmations.rewound(from: early)
    #expect(confirmations.areOwedAgain(after: early))
    #expect(!confirmations.areOwedAgain(after: late))
  }
}
