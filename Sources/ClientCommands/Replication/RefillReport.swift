import Catalog
import Failover
import MeshHealth
import MeshOperations

/// The plan and the result of `meridian replication refill`, as text or as what `--json` prints.
struct RefillReport: Encodable {
  enum Result: String, Encodable { case planned, done, cancelled, notRunning }

  let namespace: String
  let topic: String?
  let region: String
  var result: Result = .planned
  /// What the refill has left out.
  var notes: [String] = []
  private var order: RefillOrder?
  private var topics: Int?
  private var subscriptions: Int?
  /// The size of the largest copy of each topic.
  private var bytes: Int64?
  private var changes: [String] = []
  private var warnings: [String] = []
  /// The transactions that `--allow-loss` accepts.
  private var transactionsWithoutVerdict: [String]?

  init(_ request: RefillRequest, region: String) {
    (namespace, topic, self.region) = (request.namespace.description, request.topic?.description, region)
  }

  var subject: String { topic ?? namespace }

  mutating func add(_ proposal: RefillRequest.Proposal) {
    let plan: RefillPlan = proposal.plan
    (order, topics, subscriptions, bytes) = (plan.order, plan.topics.count, plan.subscriptionCount, plan.bytes)
    (changes, warnings) = (proposal.changes.steps, proposal.findings.map(\.text))
    if case let ids = plan.verdicts.unknownIDs, !ids.isEmpty { transactionsWithoutVerdict = ids }
  }

  func lines(of proposal: RefillRequest.Proposal) -> [String] {
    let (plan, order): (RefillPlan, RefillOrder) = (proposal.plan, proposal.plan.order)
    let rate: String =
      order.bytesPerSecond == 0 ? "unlimited" : "\(Humanize.bytes(Double(order.bytesPerSecond)))/s per source broker"
    var lines: [String] = [
      "\(plan.stored == nil ? "Refill" : "Continue the refill of") \(subject) in \(region)",
      "  Sources:        \(order.sources.joined(separator: ", "))",
      "  Lost regions:   \(order.lostRegions.isEmpty ? "none" : order.lostRegions.joined(separator: ", "))",
      "  Topics:         \(plan.topics.count), counting each partition; about \(Humanize.bytes(Double(plan.bytes)))",
      "  Subscriptions:  \(plan.subscriptionCount)",
      "  Rate:           \(rate)",
      "  Producers:      \(order.holdsProducers ? "refused in \(region) until the refill ends" : "admitted; history is stored after their messages")",
    ]
    lines += proposal.setup.authorities + changes
    if plan.replaces {
      lines.append("\(region): delete its copy. Messages that no source stores, such as local-only ones, are lost.")
    }
    return lines + warnings.map { "Warning: \($0)" }
  }

  var closingLines: [String] {
    let last: String =
      switch result {
      case .planned: "Nothing was changed: this is a dry run."
      case .done: "The refill of \(region) has finished. To compare the regions, run: meridian verify \(subject)"
      case .cancelled: "The refill of \(region) was cancelled. The messages that it restored were kept."
      case .notRunning: "No refill of \(subject) in \(region) is in progress."
      }
    return notes.map { "Note: \($0)" } + [last]
  }
}
