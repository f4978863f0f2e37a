import Catalog
import Failover
import MeshHealth

/// The findings of a failover plan about message IDs. None of them is a problem, so none stops a failover.
struct MessageIDCheck {
  let report: MessageIDReport
  let plan: FailoverInspection
  /// Nil if they are unknown.
  let changing: [TopicName]?

  var findings: [Finding] { [renumbering, lastIDs, subscriptions].compactMap { $0 } }

  private var lastIDs: Finding? {
    guard report.takesEpoch, report.choice == .shared || plan.survey.home.series != nil,
      report.changes || report.hasLocalHistory, changing != []
    else { return nil }
    let prevention: String =
      report.changes ? "" : "To prevent that, first publish to each, and let the applications read it. "
    return plan.finding(
      .messageIDs, .warning,
      "the last message ID of \(changing == nil ? "partitions that could not be listed" : "these partitions") \(report.changes ? "will" : "can") change",
      items: (changing ?? []).map(\.description), remedy: prevention + MessageIDSeries.checkpointRepair)
  }

  private var renumbering: Finding? {
    guard report.changes else {
      guard report.choice == .shared, let remedy = report.remedy else { return nil }
      return plan.finding(
        .messageIDs, .warning, "the next failover can change message IDs\(report.cause)", remedy: remedy)
    }
    let hasSeries: Bool = plan.survey.home.series != nil
    var (text, remedy): (String, String) = ("message IDs will change\(report.cause)", report.remedy ?? "")
    if report.choice == .local, hasSeries {
      text = "message IDs will change now and in every later failover, because they will no longer be shared"
      remedy = "First let bounded jobs finish."
    } else if report.choice == .local {
      text = "message IDs will change, as in every failover with local IDs"
      remedy = "If applications store IDs, as Flink and Spark do, choose --message-ids shared for later failovers."
    } else if report.isShared {
      remedy = "First let bounded jobs finish. Later failovers keep the new IDs."
    } else if report.reason?.kind == .unconfirmed {
      remedy += " If you cannot wait, run a planned failover with --message-ids shared afterwards."
    }
    let clients: [String] = clients
    if !clients.isEmpty { text += ". These clients have asked for a last message ID, and may depend on it" }
    return plan.finding(
      .messageIDs, report.choice == .shared || hasSeries ? .warning : .notice, text, items: clients, remedy: remedy)
  }

  /// Flink and Spark create subscriptions without asking for their replication.
  private var subscriptions: Finding? {
    guard report.isShared, plan.policies.replicateSubscriptions != true else { return nil }
    let regions: String = plan.survey.states.keys.sorted().joined(separator: ",")
    return plan.finding(
      .messageIDs, .notice, "if a client creates an unreplicated subscription, the next failover changes message IDs",
      remedy: "Run: meridian replication enable \(plan.namespace) --regions \(regions) --subscriptions")
  }

  private var clients: [String] {
    plan.facts.flatMap { region, facts in (facts.lastIDClients ?? []).map { $0.text(in: region) } }.distinctNames
  }
}
