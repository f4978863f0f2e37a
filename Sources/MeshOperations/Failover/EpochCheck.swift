import Catalog
import Failover
import MeshHealth

/// Warns long before a namespace can no longer fail over.
enum EpochCheck {
  static func check(_ plan: FailoverInspection) async throws -> [PlanCheck] {
    let shortage: EpochShortage? = EpochShortage(
      namespace: "\(plan.namespace)", epochsLeft: plan.survey.home.epochsLeft)
    let findings: [Finding] = shortage.map { [plan.finding(.epochs, .warning, $0.text, remedy: $0.remedy)] } ?? []
    return [.checked("failover epochs", findings)]
  }
}
