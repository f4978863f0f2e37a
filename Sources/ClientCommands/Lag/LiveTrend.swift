import AdminClient
import EventLoops
import MeshHealth

/// The sparklines of a live screen. The brokers' history is added when it arrives, so a dead region delays nothing.
struct LiveTrend {
  private let trend: NIOLockedValueBox<LagTrend>

  init(_ mesh: MeshClient, interval: Duration) {
    let empty: LagTrend = LagTrend(interval: interval)
    trend = NIOLockedValueBox(empty)
    // Collecting the lag reports a region whose address is invalid.
    for client in mesh.regions.indices.compactMap({ try? mesh.client($0) }) {
      Task(on: MultiThreadedEventLoopGroup.singleton.next()) { [trend] in
        // There is no history on earlier releases, with the console off, or without the permission.
        let history: MeshHistory? = try? await client.get(
          "/meridian/v1/console/history", query: ["seconds": "\(min(3600, empty.seconds))"], as: MeshHistory.self)
        if let history { trend.withLockedValue { $0.seed(history, nowMs: Clock.nowMs()) } }
      }
    }
  }

  func adding(_ lag: MeshLag) -> LagTrend {
    trend.withLockedValue { trend in
      trend.record(lag)
      return trend
    }
  }
}
