import Catalog
import PulsarWire

/// What a refill does with the transactions that only some regions show, so that its target shows all or nothing of each.
/// A value without I/O.
package struct RefillVerdicts: Sendable {
  /// By region.
  typealias Evidence = [String: [TopicName: TransactionEvidence]]

  private(set) var void: Set<TransactionID> = []
  private(set) var committed: Set<TransactionID> = []
  private(set) var unknown: Set<TransactionID> = []
  /// The void transactions that the target still shows.
  private(set) var toHide: [TopicName: Set<TransactionID>] = [:]
  /// Why the copies could not be compared.
  var obstacle: String?
  /// They keep the inputs of void transactions unacknowledged.
  var inputSteps: [RefillStep] = []
  /// The topics in which the target keeps such inputs acknowledged, although no later transaction has consumed them.
  var consumedInputs: [TopicName] = []

  /// Those of an earlier run, which may have deleted their evidence.
  init(in stored: RefillOrder? = nil) {
    (void, committed) = (Set(stored?.voidTransactions?.ids ?? []), Set(stored?.committedTransactions?.ids ?? []))
  }

  /// - Parameters:
  ///   - covered: the topics of the refill.
  ///   - emptied: those that start without entries in the target.
  mutating func decide(
    _ evidence: Evidence, target: String, active: String?, covered: Set<TopicName>, emptied: Set<TopicName>
  ) {
    func union(_ list: (TransactionEvidence) -> Set<TransactionID>, where counts: (String, TopicName) -> Bool) -> Set<
      TransactionID
    > {
      var all: Set<TransactionID> = []
      for (region, copies) in evidence {
        for (topic, copy) in copies where counts(region, topic) { all.formUnion(list(copy)) }
      }
      return all
    }
    let sent: Set<TransactionID> = union(
      { $0.shown.union($0.hidden).union($0.acknowledging) }, where: { covered.contains($1) })
    let restored: Set<TransactionID> = union({ $0.shown.union($0.hidden) }, where: { emptied.contains($1) })
    let kept: Set<TransactionID> = union(\.shown) { $0 == target && !emptied.contains($1) }
    let withheld: Set<TransactionID> = union(\.hidden) { $0 != target && covered.contains($1) }
    let rules: VerdictRules = VerdictRules(evidence, target: target, active: active)
    for id in sent.subtracting(kept.subtracting(restored)).subtracting(void).subtracting(committed) {
      switch rules.verdict(on: id) {
      case .void: void.insert(id)
      case .committed: if withheld.contains(id) { committed.insert(id) }
      case .unknown: unknown.insert(id)
      case .shownNowhere: break
      }
    }
    toHide = (evidence[target] ?? [:]).filter { !emptied.contains($0.key) }.mapValues { $0.shown.intersection(void) }
      .filter { !$0.value.isEmpty }
  }

  func applied(to order: RefillOrder) -> RefillOrder {
    var order: RefillOrder = order
    order.voidTransactions = void.isEmpty ? nil : TransactionRanges(void)
    order.committedTransactions = committed.isEmpty ? nil : TransactionRanges(committed)
    return order
  }

  /// The transactions of which the target may show only a part.
  package var unknownIDs: [String] { unknown.sorted().map(\.description) }

  /// Nil if every verdict is known.
  func doubt(in target: String) -> String? {
    let risk: String = "\(target) could show void transactions, or only parts of transactions"
    if let obstacle { return "\(risk): \(obstacle)" }
    return unknown.isEmpty ? nil : "\(risk): the active region's verdict is unknown for \(Self.list(unknown))"
  }

  /// Nil unless the target would have acknowledged inputs without any output.
  func lostOutput(in target: String) -> String? {
    guard !consumedInputs.isEmpty else { return nil }
    return "\(target) would hide the output of void transactions, but keep their inputs acknowledged in "
      + "\(Self.list(consumedInputs)). A failover to \(target) would then skip those inputs"
  }

  func warnings(in target: String) -> [String] {
    var lines: [String] = [doubt(in: target), lostOutput(in: target)].compactMap { $0 }
    if !void.isEmpty {
      lines.append(
        "\(target) will show no part of these void transactions, which another copy shows: \(Self.list(void)). If they "
          + "consumed from another namespace that the failover did not move, their inputs stay acknowledged without an output"
      )
    }
    if !toHide.isEmpty {
      lines.append(
        "\(target) still shows parts of them, and will hide those. To keep them, export them first with `meridian failover "
          + "divergence`. This affects: \(Self.list(toHide.keys))")
    }
    return lines
  }

  private static func list(_ items: some Collection<some Comparable>) -> String {
    items.sorted().prefix(20).map { "\($0)" }.joined(separator: ", ")
      + (items.count > 20 ? " and \(items.count - 20) more" : "")
  }
}
