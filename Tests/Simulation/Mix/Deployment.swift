import Catalog
import Election
import EventLoops
import Failover

/// The regions of a ``Mix`` and their roles, as their metadata stores have them now.
final class Deployment: @unchecked Sendable {
  let mesh: TopicSimulation
  let mix: Mix
  /// The regions that have the namespace, or are getting it.
  var members: [String]
  /// The record with the highest epoch that any region has stored.
  private(set) var home = NamespaceHome()
  /// The last epoch that began with a takeover which may have lost messages.
  private(set) var lossyEpoch: Int = 0
  /// Is called when a new epoch begins.
  var onEpoch: () -> Void = {}
  private var disturbances: Int = 0
  private var calmSince: NIODeadline = .distantPast

  init(_ mesh: TopicSimulation, _ mix: Mix) {
    (self.mesh, self.mix, members) = (mesh, mix, mesh.shape.initialRegions(of: mesh.shape.regions[0]))
    let others: (String, RegionLife) -> Void = mesh.history.onMetadataChange
    mesh.history.onMetadataChange = { [self] key, region in
      others(key, region)
      guard key == Self.key(Mix.namespace), case let stored = region.home(of: .moving), stored > home else { return }
      let isNewEpoch: Bool = stored.epoch > home.epoch || stored.region != home.region
      home = stored
      guard isNewEpoch else { return }
      stage.note(
        "HOME is \(home.region ?? "all") in epoch \(home.epoch)\(home.takeover == nil ? "" : ", by a takeover")")
      if let takeover = home.takeover, takeover.losslessIn == nil { lossyEpoch = home.epoch }
      calmSince = stage.now
      onEpoch()
    }
  }

  private static func key(_ namespace: NamespaceName) -> String { PolicyKey.namespaces + "\(namespace)" }

  var stage: Stage { mesh.stage }
  var regions: [RegionLife] { members.map(region) }
  /// If all regions are active, the first one.
  var active: RegionLife { region(home.region ?? members[0]) }
  var standbys: [RegionLife] { regions.filter { $0 !== active } }
  var hasElections: Bool { regions.contains { $0.vote?.mandate.needsLease == true } }

  func region(_ name: String) -> RegionLife { mesh.history.lives.last { $0.name == name }! }

  func region(_ role: Mix.Role) -> RegionLife {
    role == .active ? active : standbys[role == .standby ? 0 : standbys.count - 1]
  }

  func policies(of namespace: NamespaceName, in region: RegionLife) -> NamespacePolicies? {
    region.read(NamespacePolicies.self, Self.key(namespace))
  }

  /// Whether no fault, operation or failover has happened for that long.
  func isCalm(for time: TimeAmount) -> Bool { disturbances == 0 && stage.now >= calmSince + time }

  func disturb(_ body: () async throws -> Void) async rethrows {
    disturbances += 1
    defer { (disturbances, calmSince) = (disturbances - 1, stage.now) }
    try await body()
  }

  /// Returns whether the condition came true in time.
  @discardableResult
  func wait(_ limit: TimeAmount, until condition: () -> Bool) async throws -> Bool {
    let end: NIODeadline = stage.now + limit
    while !condition(), stage.now < end { try await pause(for: TimeAmount.milliseconds(100)) }
    return condition()
  }
}
