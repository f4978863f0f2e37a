import Catalog
import Queues
import Statistics
import TopicLog

/// Checks R12 for a synchronous quorum, independently of the ``ReceiptGate`` that releases the receipts.
///
/// It only counts copies, so it never asks for more than the gate does. Whatever a remote region claims to store counts as
/// stored: a false claim must not fence the topic.
struct QuorumAudit: Sendable {
  private struct Copy: Sendable {
    let region: String
    var watermark: Position = .earliest
    var gaps: [ReplicationGap] = []
  }

  private var copies: [Copy] = []
  /// The held entries that list their regions, in the order of the log.
  private var audiences: Deque<(position: Position, regions: [String])> = []

  /// Sets the topic's remote regions.
  mutating func setRegions(_ regions: Set<String>) {
    copies = regions.sorted().map { region in copies.first { $0.region == region } ?? Copy(region: region) }
  }

  mutating func update(_ progress: ReplicatorProgress) {
    guard let index: Int = copies.firstIndex(where: { $0.region == progress.region }) else { return }
    (copies[index].watermark, copies[index].gaps) = (progress.watermark ?? .earliest, progress.gaps)
  }

  /// The entry at `position` goes only to these remote regions.
  mutating func restrict(_ position: Position, to regions: [String]) { audiences.append((position, regions)) }

  /// The message at `position` is answered with an error.
  mutating func failing(_ position: Position) { _ = takeAudience(of: position) }

  /// The receipt for `position` is about to be sent. Returns the violation, or nil.
  /// - Parameter excluded: the standbys that the voters allow the region to continue without.
  mutating func releasing(_ position: Position, under rule: ReplicationQuorum?, excluded: [String]) -> String? {
    shortfall(at: position, audience: takeAudience(of: position), rule, excluded)
  }

  /// A transaction is about to be told that its record has reached the quorum. Returns the violation, or nil.
  func confirming(recordAt position: Position, under rule: ReplicationQuorum?, excluded: [String]) -> String? {
    shortfall(at: position, audience: nil, rule, excluded)
  }

  private mutating func takeAudience(of position: Position) -> [String]? {
    audiences.first?.position == position ? audiences.removeFirst().regions : nil
  }

  private func shortfall(at position: Position, audience: [String]?, _ rule: ReplicationQuorum?, _ excluded: [String])
    -> String?
  {
    guard let rule, rule.maxLagMs == 0 else { return nil }
    var (stored, remaining, hasExcluded): (Int, Int, Bool) = (0, 0, false)
    for copy in copies where audience?.contains(copy.region) != false {
      if excluded.contains(copy.region) { hasExcluded = true } else { remaining += 1 }
      if position <= copy.watermark, !copy.gaps.contains(where: { $0.contains(position) }) { stored += 1 }
    }
    let needed: Int = min(rule.regions - 1, audience?.count ?? .max, hasExcluded ? remaining : .max)
    guard stored < needed else { return nil }
    return "entry \(position) was about to be confirmed with \(stored) of \(needed) remote copies"
  }
}
