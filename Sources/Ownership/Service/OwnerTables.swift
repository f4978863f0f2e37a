import Catalog
import EventLoops
import MetadataStore

/// Writes what ``Placement`` decides. Any broker may: each change is a compare-and-set.
final class OwnerTables: Sendable {
  private let metadata: any MetadataStore
  private let policies: PolicyStore
  private let watch: RegionWatch
  private let threshold: @Sendable () -> Double
  private let loop: any EventLoop
  private let settling = NIOLockedValueBox<[NamespaceName: Task<Void, any Error>]>([:])

  init(policies: PolicyStore, watch: RegionWatch, threshold: @escaping @Sendable () -> Double, on loop: any EventLoop) {
    (self.policies, self.watch, self.threshold, self.loop) = (policies, watch, threshold, loop)
    metadata = policies.metadata
  }

  /// By the broker's name.
  func loads() async throws -> [String: LoadReport] {
    try await metadata.list(prefix: RegionKeys.loads).reduce(into: [:]) { loads, record in
      // Without its report a broker counts as idle, which is no reason to leave topics without an owner.
      loads[String(record.key.dropFirst(RegionKeys.loads.count))] = try? record.decoded() as LoadReport
    }
  }

  func placement(_ loads: [String: LoadReport]) -> Placement {
    var namespaces: [NamespaceName: Placement.Namespace] = [:]
    for name in policies.namespaces() {
      let own = policies.cachedPolicies(for: name)
      namespaces[name] = .init(bundles: BundleMap(own?.bundles), antiAffinityGroup: own?.antiAffinityGroup)
    }
    return Placement(watch.map, namespaces, loads: loads, threshold: threshold())
  }

  /// Once for all who ask at the same time, as the clients of a broker do that has died.
  func settle(_ name: NamespaceName, wish: (hash: UInt32, session: BrokerSession.ID)? = nil) async throws {
    try await settling.withLockedValue { tasks in
      let task =
        tasks[name]
        ?? Task(on: loop) { [self] in
          defer { settling.withLockedValue { $0[name] = nil } }
          try await change([name]) { $0.settle($1, &$2, wish: wish) }
        }
      tasks[name] = task
      return task
    }.value
  }

  /// Asks the store only if the map shows that something is to be done.
  func settleAll() async throws {
    var (placement, map) = (placement([:]), watch.map)
    let unsettled = policies.namespaces().filter { name in
      let before = (map.tables.removeValue(forKey: name) ?? OwnerTable()).divided(policies.bundles(of: name))
      var table = before
      placement.settle(name, &table)
      return table != before
    }
    try await change(unsettled) { $0.settle($1, &$2) }
  }

  func unload(_ moves: [(bundle: BundleName, broker: String?)]) async throws {
    let moves = Dictionary(grouping: moves, by: \.bundle.namespace)
    try await change(moves.keys.sorted()) { placement, name, table in
      placement.settle(name, &table)
      for move in moves[name] ?? [] { try placement.unload(move.bundle, to: move.broker, &table) }
    }
  }

  /// Removes the tables of namespaces that have been deleted.
  func removeUnused() async throws {
    let map = watch.map
    for name in map.tables.keys where policies.cachedPolicies(for: name) == nil {
      let key = RegionKeys.owners(of: name)
      guard let version = map.versions[key], try await metadata.get(PolicyKey.namespace(name).path) == nil else {
        continue
      }
      try await metadata.delete(key, expected: .exactly(version))
    }
  }

  private func change(
    _ names: [NamespaceName], _ decide: (inout Placement, NamespaceName, inout OwnerTable) throws -> Void
  ) async throws {
    var pending = names
    // One damaged table must not leave the other namespaces without owners.
    var damage: (any Error)?
    while !pending.isEmpty {
      try Task.checkCancellation()
      var records: [(NamespaceName, MetadataRecord?)] = []
      for name in pending {
        let record = try await metadata.get(RegionKeys.owners(of: name))
        do {
          if let record { try watch.apply(record.key, record, record.version) }
          records.append((name, record))
        } catch {
          damage = error
        }
      }
      // After the tables: an owner that is missing now has ended, and is not one that has only just begun.
      try await watch.readSessions()
      var placement = placement(try await loads())
      pending = []
      for (name, record) in records {
        let before = (try record.map(OwnerTable.init) ?? OwnerTable()).divided(policies.bundles(of: name))
        var table = before
        try decide(&placement, name, &table)
        guard table != before else { continue }
        if try await !watch.write(RegionKeys.owners(of: name), table.encoded, over: record?.version) {
          pending.append(name)
        }
      }
    }
    if let damage { throw damage }
  }
}
