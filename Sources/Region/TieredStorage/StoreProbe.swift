import Catalog
import EventLoops
import MeshHealth
import Offload

/// Lists each object store of the region once for each credential, to find those that cannot be used.
struct StoreProbe: Sendable {
  private struct Access: Hashable {
    let place: OffloadPlace
    let key: OffloadPolicy.Key?
  }

  /// For all stores together. It is below the time that `meridian doctor` waits.
  private static let timeLimit: TimeAmount = .seconds(3)
  private static let storesAtOnce: Int = 32

  let storage: TieredStorage
  let policies: PolicyStore

  func run() async throws -> [ObjectStoreCheck] {
    var ineffective: [String: ObjectStoreCheck] = [:]
    var stores: [Access: ObjectStoreCheck] = [:]
    var configured: Set<[String]> = []
    let requested = policies.requestedOffloadPolicies(broker: storage.defaults).sorted { $0.owner > $1.owner }
    for (owner, namespace, policy) in requested {
      // This also keeps the broker's credentials away from a place that no superuser has chosen.
      if let problem = try await storage.problem(with: policy, in: namespace) {
        ineffective[problem] = ObjectStoreCheck(store: nil, usedBy: owner, isConfigured: false, problem: problem)
        continue
      }
      let target: OffloadPolicy.Target = try policy.target()
      configured.insert(["\(namespace)", target.place.identifier])
      stores[Access(place: target.place, key: target.key)] = ObjectStoreCheck(
        store: "\(target.place)", usedBy: owner, isConfigured: true)
    }
    for record in try await storage.registry.all() where !configured.contains([record.namespace, record.place]) {
      let access: Access = Access(place: try OffloadPlace(identifier: record.place), key: record.key)
      guard stores[access] == nil else { continue }
      stores[access] = ObjectStoreCheck(store: "\(access.place)", usedBy: record.namespace, isConfigured: false)
    }
    let deadline: NIODeadline = .now() + Self.timeLimit
    let tested: [ObjectStoreCheck] = await stores.sorted { $0.key.place.identifier < $1.key.place.identifier }
      .concurrentMap(atOnce: Self.storesAtOnce) { access, untested in
        var check: ObjectStoreCheck = untested
        do {
          try await storage.archive(at: access.place, key: access.key).checkAccess(within: deadline - .now())
        } catch {
          check.problem = "\(error)"
        }
        return check
      }
    return tested + ineffective.sorted { $0.key < $1.key }.map(\.value)
  }
}
