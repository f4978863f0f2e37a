import Catalog
import MeshHealth

extension InboundHistory {
  /// What a restore to a time lacks because `region` had not received it.
  func findings(at timeMs: Int64, in region: String) -> [Finding] {
    let lacking: [LagPeriod] = periods.filter { $0.contains(timeMs) }
    guard lacking.isEmpty else {
      return [
        Finding(
          .operation, .warning, "\(region) was down, behind or out of contact, so the restore may lack",
          items: lacking.map(\.description),
          remedy: "Choose a time after that period, or that region's own series: see 'meridian backup list'.")
      ]
    }
    if let active = home(at: timeMs).region, active != region {
      return [Finding(.operation, .notice, "\(region) was a standby, and has only what had arrived from \(active)")]
    }
    return silentRegions(at: timeMs).map {
      Finding(
        .operation, .notice, "\(region) had lost contact with \($0). If \($0) took over, its messages are missing")
    }
  }
}
