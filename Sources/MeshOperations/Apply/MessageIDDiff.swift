import Catalog
import Failover

/// Plans a namespace's choice of message IDs. A file without the key keeps the stored choice, even when it prunes.
struct MessageIDDiff {
  private let view: NamespaceView
  private var name: NamespaceName { view.name }

  init(_ namespace: MeshSpec.Namespace, mesh: MeshDiff) { view = NamespaceView(wanted: namespace, mesh: mesh) }

  func addSteps(to plan: inout ApplyPlan) {
    guard let setup = view.wanted.messageIDs, view.isComplete else { return }
    let home: NamespaceHome = view.home ?? NamespaceHome()
    guard home.messageIDs != setup.choice else { return reportEndedSeries(home, &plan) }
    view.requireNoFailover(&plan)
    if setup.choice == .shared {
      view.warnOfFirstActivation(in: setup.firstRegion, &plan)
    } else if home.region == nil {
      plan.report(
        .critical, "\(name) needs an active region to change its choice of message IDs",
        remedy: "Remove `messageIds`, or run: meridian failover run \(name) --to REGION --message-ids local")
    }
    let active: String = home.region.map { "\($0) stays active" } ?? "\(setup.firstRegion) becomes active"
    plan.add(
      .messageIDs, ["give \(name) \(setup.choice.rawValue) message IDs; \(active)"],
      .messageIDs(name, regions: view.wanted.regions, setup))
    guard setup.choice == .shared ? !view.holders.isEmpty : home.series != nil else { return }
    plan.report(
      .warning, "the message IDs of \(name) will change now, and its clients will reconnect",
      remedy: "This includes the last ID of every partition with messages. First let bounded jobs finish. "
        + MessageIDSeries.checkpointRepair)
  }

  /// That is no drift: starting another series renumbers, so an operator chooses the moment.
  private func reportEndedSeries(_ home: NamespaceHome, _ plan: inout ApplyPlan) {
    guard home.messageIDs == .shared, let reason = SeriesRules(home).present.reason else { return }
    plan.report(
      .warning, "a failover of \(name) would change its message IDs, because \(reason.text)",
      remedy: reason.remedy(for: "\(name)", in: home.region ?? "REGION"))
  }
}
