import Catalog
import EventLoops

/// The rules of R18 that hold when nothing is in flight. Each returns the first thing that is wrong.
struct Reckoning {
  let books: Books
  let regions: [RegionLife]
  /// Where the pipeline runs.
  let active: RegionLife

  var checks: [(name: String, complaint: () -> String?)] {
    [
      ("R18, all or none", torn), ("R18, total", imbalance), ("R18, outcomes", disagreement),
      ("R18, checkpoints", lostCheckpoint), ("R18, duplicates", duplicate),
      ("R18, plain messages", missingPlainMessage),
      ("R18, output twice", doubledOutput), ("R18, inputs first", orphanedOutput), ("R18, no output", missingOutput),
    ]
  }

  private var commits: [Deal] { books.deals.filter { $0.ending == .commit } }

  /// The output of void transactions that a region keeps.
  var voidOutput: [Posting] {
    commits.filter { deal in Set(regions.map { isShown(deal, in: $0) }).count > 1 && isExposed(deal) }.flatMap(
      \.postings)
  }

  /// Counts what only the final state can tell.
  func noteMilestones() {
    for deal in books.deals where deal.metFailover && deal.ending == .commit {
      if !isShown(deal, in: active) { books.stage.tally.note(transaction: .void) }
    }
    if books.postings.contains(where: { $0.source?.source != nil && $0.isShown(in: active) }) {
      books.stage.tally.note(transaction: .secondStage)
    }
  }

  // MARK: Exceptions

  private func isExposed(_ deal: Deal) -> Bool {
    books.stage.excuse(deal.name, by: .voidCommit, if: deal.metForcedFailover && books.allowsLoss)
  }

  /// Whether the region may show a transaction that the target of a failover has made void: it wrote it, or was refilled
  /// from the region that did, or the takeover may have missed it.
  private func mayKeep(_ deal: Deal, in region: RegionLife) -> Bool {
    guard isExposed(deal) else { return false }
    return deal.writers.contains(region.number) || books.joinedAt[region.number] ?? .distantPast > deal.openedAt
      || regions.count > 2 && books.story.election?.steps.contains(.storm) == true
      || books.missedSurvivors.contains(region.name)
  }

  /// Without retention, a region that joins need not get what is older.
  private func knows(_ region: RegionLife, since time: NIODeadline) -> Bool {
    !books.story.has(.trimming) || books.joinedAt[region.number] ?? .distantPast < time
  }

  private func copies(of posting: Posting) -> Int {
    books.stage.excuse("\(posting)", by: posting.repeatExcuse, if: posting.attempts > 1) ? posting.attempts : 1
  }

  private func mustSurvive(_ posting: Posting) -> Bool {
    guard let writer = posting.receipt?.region else { return false }
    return !books.allowsLoss || regions.contains { $0 === writer }
  }

  private func isShown(_ deal: Deal, in region: RegionLife) -> Bool {
    deal.postings.contains { $0.isShown(in: region) }
  }

  // MARK: Transactions

  private func torn() -> String? {
    for deal in commits {
      for region in regions {
        guard let shown = deal.postings.first(where: { $0.isShown(in: region) }),
          let lacking = deal.postings.first(where: { !$0.isShown(in: region) }),
          !books.stage.excuse("\(lacking)", by: .retention, if: !knows(region, since: deal.openedAt))
        else { continue }
        return "\(region.name) shows \(shown) and not \(lacking) of \(deal)"
      }
    }
    return nil
  }

  private func imbalance() -> String? {
    for region in regions {
      let total: Int = books.postings.reduce(0) { sum, posting in
        let counts: Bool =
          posting.isShown(in: region) && knows(region, since: posting.deal?.openedAt ?? posting.createdAt)
        return sum + (counts ? posting.amount : 0)
      }
      if total != 0 { return "the bank's total in \(region.name) has changed by \(total)" }
    }
    return nil
  }

  private func disagreement() -> String? {
    for deal in commits {
      let proof: RegionLife? = regions.first { isShown(deal, in: $0) && !mayKeep(deal, in: $0) }
      if let proof, deal.answer == .aborted { return "\(proof.name) shows \(deal)" }
      guard proof != nil || deal.answer == .committed && !isExposed(deal),
        let lacking = regions.first(where: { !isShown(deal, in: $0) && knows($0, since: deal.openedAt) })
      else { continue }
      return "\(lacking.name) lacks \(deal.postings) of \(deal)\(proof.map { ", which \($0.name) shows" } ?? "")"
    }
    return nil
  }

  /// Flink has already dropped the data of a checkpoint that it commits.
  private func lostCheckpoint() -> String? {
    let election: ElectionPlot? = books.story.election
    let isAlwaysAdopted: Bool =
      election.map { $0.durability == .synchronous && !$0.steps.contains(.storm) } ?? books.story.has(.quorum)
    return commits.first { $0.isPrepared && $0.answer == .aborted && (isAlwaysAdopted || !$0.metForcedFailover) }
      .map { "the commit of \($0) fails" }
  }

  private func duplicate() -> String? {
    for posting in books.postings {
      for region in regions {
        guard let places = posting.sightings[region.number], places.count > copies(of: posting) else { continue }
        return
          "\(region.name) shows \(posting) of \(posting.deal?.description ?? "no transaction") at \(places.sorted())"
      }
    }
    return nil
  }

  private func missingPlainMessage() -> String? {
    for posting in books.postings where posting.deal == nil && posting.topic != Bank.inputs && mustSurvive(posting) {
      if let region = regions.first(where: { !posting.isShown(in: $0) && knows($0, since: posting.createdAt) }) {
        return "\(region.name) does not show \(posting)"
      }
    }
    return nil
  }

  // MARK: The pipeline

  /// By the number of their source, in the order of their epochs.
  private func outputs(in region: RegionLife) -> [Int: [Deal]] {
    var outputs: [Int: [Deal]] = [:]
    for posting in books.postings where posting.isShown(in: region) {
      if let source = posting.source, let deal = posting.deal { outputs[source.number, default: []].append(deal) }
    }
    return outputs.mapValues { $0.sorted { ($0.epoch, $0.number) < ($1.epoch, $1.number) } }
  }

  private func doubledOutput() -> String? {
    for region in regions {
      for (number, deals) in outputs(in: region).sorted(by: { $0.key < $1.key }) {
        let source: Posting = books.postings[number]
        // Nothing ties the acknowledgements of a transaction to its output if all regions were active.
        let isDoubled: Bool = deals.dropLast(copies(of: source)).contains {
          !mayKeep($0, in: region) && ($0.isAtomic || !$0.metFailover)
        }
        if isDoubled { return "\(region.name) shows the output of \(source) from each of \(deals)" }
      }
    }
    return nil
  }

  /// After a failback, the old region can process the void output that it has kept.
  private func orphanedOutput() -> String? {
    for posting in books.postings {
      guard let deal = posting.deal, let source = posting.source, let earlier = source.deal,
        deal.epoch == earlier.epoch || !isExposed(earlier)
      else { continue }
      for region in regions where posting.isShown(in: region) && knows(region, since: earlier.openedAt) {
        if !source.isShown(in: region) {
          return "\(region.name) shows \(deal) without its input, \(source) of \(earlier)"
        }
      }
    }
    return nil
  }

  private func missingOutput() -> String? {
    let outputs: [Int: [Deal]] = outputs(in: active)
    for source in books.postings where outputs[source.number] == nil && knows(active, since: source.createdAt) {
      let isDue: Bool =
        source.topic == Bank.inputs
        ? source.isShown(in: active) || mustSurvive(source)
        : source.topic == Bank.middle && source.isShown(in: active)
          && source.deal.map { mayKeep($0, in: active) } != true
      guard isDue else { continue }
      let attempts: [Deal] = books.postings.filter { $0.source === source }.compactMap(\.deal)
      return "\(active.name) shows no output of \(source); the last attempts: \(Array(attempts.suffix(3)))"
    }
    return nil
  }
}
