import Catalog
import EventLoops

/// Checks that a restore has whole transactions, and that the pipeline would give each input one output (R22).
struct RestoredBooks {
  private let books: Books
  private let check: RestoreCheck
  /// By the number of a posting.
  private let copies: [Int: [SeenMessage]]
  private let originals: [Int: [SeenMessage]]

  init(_ books: Books, _ check: RestoreCheck) {
    func index(_ logs: [Chronicle.Log]) -> [Int: [SeenMessage]] {
      Dictionary(grouping: logs.flatMap(\.messages)) { ($0.number ?? 0) - History.firstPosting }
    }
    (self.books, self.check) = (books, check)
    (copies, originals) = (index(check.restored.logs), index(check.watch.chronicle.logs))
  }

  private var region: RegionLife { check.watch.region }

  /// The first thing that is wrong.
  var fault: String? {
    books.deals.lazy.compactMap(fault(of:)).first ?? books.postings.lazy.compactMap(fault(ofInput:)).first
  }

  private func has(_ posting: Posting) -> Bool { copies[posting.number] != nil }

  private func mayBeTrimmed(_ posting: Posting) -> Bool {
    books.story.has(.trimming) && originals[posting.number]?.contains { $0.heldAtMs >= check.times.upperBound } != true
  }

  /// Whether the region has got it as a whole. A refill copies each topic separately.
  private func isWhole(_ deal: Deal) -> Bool {
    let isHistory: Bool = books.joinedAt[region.number] ?? .distantPast >= deal.openedAt
    guard !books.stage.excuse(deal.name, by: .refilledHistory, if: isHistory) else { return false }
    return deal.isAtomic ? region.name != books.story.transactions?.plainPeer : deal.writers == [region.number]
  }

  private func fault(of deal: Deal) -> String? {
    guard let present = deal.postings.first(where: has) else { return nil }
    guard deal.ending == .commit else { return "has \(present) of \(deal)" }
    guard isWhole(deal) else { return nil }
    books.stage.tally.note(backup: .transaction)
    return deal.postings.first { !has($0) && !mayBeTrimmed($0) }.map { "has \(present) and not \($0) of \(deal)" }
  }

  private func fault(ofInput input: Posting) -> String? {
    guard input.topic == Bank.inputs || input.topic == Bank.middle else { return nil }
    let attempts: [Posting] = books.postings.filter { $0.source === input }
    let deals: [Deal] = (attempts + [input]).compactMap(\.deal)
    // The region itself can have void output, or an input twice.
    guard deals.allSatisfy({ isWhole($0) && !($0.metForcedFailover && books.allowsLoss) }), input.attempts == 1 else {
      return nil
    }
    let output: Posting? = attempts.first(where: has)
    guard let copy = copies[input.number]?.first else {
      return mayBeTrimmed(input) ? nil : output.map { "has \($0) without its input, \(input): \(deals)" }
    }
    guard copy.isAcknowledged(by: Bank.subscription) else {
      return output.map { "would process \(input) again, although it has \($0): \(deals)" }
    }
    guard output == nil, 2 * check.watch.chronicle.skewMs < RestoreCheck.subscriptionLeadMs else { return nil }
    return "has acknowledged \(input) without its output: \(deals)"
  }
}
