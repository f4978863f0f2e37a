import Bytes
import PulsarWire
import TestSupport
import Testing
import TopicLog
import Transactions

@testable import Topics

private func id(_ number: UInt64) -> TransactionID { TransactionID(coordinator: 1, number: number) }
private func at(_ entry: Int64, ledger: Int64 = 7) -> Position { Position(ledgerID: ledger, entryID: entry) }

/// A buffer, and the audit that follows it.
private struct Log {
  var buffer = TransactionBuffer()
  var audit = DeliveryAudit()

  mutating func store(_ number: UInt64, at position: Position) {
    var effects: [TransactionBuffer.Effect] = []
    buffer.store(TransactionEntry(id: id(number), content: .messages(1)), at: position, effects: &effects)
    audit.note(effects[...])
  }

  mutating func resolve(_ number: UInt64, _ outcome: TransactionOutcome) {
    var effects: [TransactionBuffer.Effect] = []
    buffer.resolve(id(number), outcome, effects: &effects)
    audit.note(effects[...])
  }

  /// The last word of the violation.
  func verdict(
    _ number: UInt64, at position: Position, isVoid: Bool = false, marker: Int32? = nil, readsCompacted: Bool = false
  ) throws -> Substring? {
    var (header, entry) = (BrokerEntryMetadataView(brokerTimestampMs: 1), ByteBuffer())
    (header.transaction, header.isVoid) = (id(number), isVoid)
    header.encode(into: &entry)
    entry.writeImmutableBuffer(try StoredEntry.make("m", marker: marker, withBrokerMetadata: false))
    let stamp = try #require(entry.withUnsafeReadableBytes { TransactionStamp($0) })
    return audit.delivering(stamp, at: position, readsCompacted: readsCompacted, open: buffer.open)?
      .split(separator: " ").last
  }
}

@Suite(.oneCore) struct DeliveryAuditTests {
  @Test(arguments: [TransactionOutcome.committed, .aborted, .void])
  func onlyCommittedMessagesMayBeDelivered(outcome: TransactionOutcome) throws {
    var log = Log()
    let positions = [at(0), at(0, ledger: 8)]
    for position in positions { log.store(1, at: position) }
    for position in positions { #expect(try log.verdict(1, at: position) == "undecided") }
    log.resolve(1, outcome)
    for position in positions { #expect(try log.verdict(1, at: position) == (outcome == .committed ? nil : "aborted")) }
  }

  @Test func recordsAndVoidMessagesAreNeverDelivered() throws {
    #expect(try Log().verdict(1, at: at(0), isVoid: true) == "void")
    #expect(try Log().verdict(1, at: at(0), marker: TransactionMarkerType.commit.rawValue) == "record")
  }

  @Test func aPeerThatUsesAForgottenIDAgainCausesNoViolation() throws {
    var log = Log()
    log.store(1, at: at(0))
    log.resolve(1, .committed)
    for number in 2...UInt64(RecentOutcomes.capacity) + 1 { log.resolve(number, .committed) }
    log.store(1, at: at(1))
    #expect(try log.verdict(1, at: at(0)) == nil && log.verdict(1, at: at(1)) == "undecided")
    log.resolve(1, .aborted)
    #expect(try log.verdict(1, at: at(0)) == nil && log.verdict(1, at: at(1)) == "aborted")
    // Once the ledger is trimmed, the topic forgets the abort and shows a third use.
    #expect(try log.verdict(1, at: at(0, ledger: 8)) == nil)
  }

  @Test func theCompactedViewMayKnowAnOutcomeThatALoadedTopicLacks() throws {
    var log = Log()
    log.store(1, at: at(0))
    log.audit.loadedThrough = at(0)
    log.store(2, at: at(1))
    #expect(try log.verdict(1, at: at(0), readsCompacted: true) == nil)
    #expect(try log.verdict(1, at: at(0)) == "undecided")
    #expect(try log.verdict(2, at: at(1), readsCompacted: true) == "undecided")
  }

  @Test func itsMemoryIsBounded() throws {
    var log = Log()
    for number in 0...Int64(DeliveryAudit.capacity) {
      log.store(UInt64(number), at: at(number))
      log.resolve(UInt64(number), .aborted)
    }
    #expect(try log.verdict(0, at: at(0)) == nil && log.verdict(1, at: at(1)) == "aborted")
  }
}
