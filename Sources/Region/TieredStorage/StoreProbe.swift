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

  let storage: TieredStorage
  let policies: PolicyStore

  func run() async throws -> [ObjectStoreCheck] {
    var ineffective: [String: ObjectStoreCheck] = [:]
    var stores: [Access: ObjectStoreCheck] = [:]
    var owners: [Access: SlotOwner] = [:]
    var configured: Set<[String]> = []
    let requested = policies.requestedOffloadPolicies(broker: storage.defaults).sorted { $0.owner > $1.owner }
    for (owner, namespace, policy) in requested {
      // This also keeps the broker's credentials away from a place that no superuser has chosen.
      if let problem = try await storage.problem(with: policy, in: namespace) {
        ineffective[problem] = ObjectStoreCheck(store: nil, usedBy: owner, isConfigured: false, problem: problem)
        continue
      }
      let target: OffloadPolicy.Target = try policy.target()
      let access: Access = Access(place: target.place, key: target.key)
      // A store that several tenants use must not wait for the share of one of them.
      let isShared: Bool = owners[access].map { $0.tenant != namespace.tenant } ?? false
      owners[access] = SlotOwner(path: isShared ? "" : "\(namespace)")
      configured.insert(["\(namespace)", target.place.identifier])
      stores[access] = ObjectStoreCheck(store: "\(target.place)", usedBy: owner, isConfigured: true)
    }
    let ignored: [TopicName] = policies.topicsWithFormerOffloadPolicy()
    if let first = ignored.first {
      let problem: String =
        "it is global and another region may have set it, so offloading follows this region's policies; "
        + "set the topic's policy again in this region (affected topics: \(ignored.count))"
      ineffective[problem] = ObjectStoreCheck(store: nil, usedBy: "\(first)", isConfigured: false, problem: problem)
    }
    for record in try await storage.registry.all() where !configured.contains([record.namespace, record.place]) {
      let access: Access = Access(place: try OffloadPlace(identifier: record.place), key: record.key)
      guard stores[access] == nil else { continue }
      owners[access] = SlotOwner(path: record.namespace)
      stores[access] = ObjectStoreCheck(store: "\(access.place)", usedBy: record.namespace, isConfigured: false)
    }
    let deadline: NIODeadline = .now() + Self.timeLimit
    // Otherwise the stores of one tenant could use up the time of all others.
    let slots: FairLimit = FairLimit(FairSlots.Limits(total: 64, tenant: 16, namespace: 4).withReserve())
    let users: [Access: SlotOwner] = owners
    let tested: [ObjectStoreCheck] = await stores.sorted { $0.key.place.identifier < $1.key.place.identifier }
      .concurrentMap { access, untested in
        var check: ObjectStoreCheck = untested
        do {
          try await slots.withSlot(for: users[access] ?? SlotOwner(path: "")) { _ in
            try await test(access, until: deadline)
          }
        } catch {
          check.problem = "\(error)"
        }
        return check
      }
    return tested + ineffective.sorted { $0.key < $1.key }.map(\.value)
  }

  private func test(_ access: Access, until deadline: NIODeadline) async throws {
    let rest: TimeAmount = deadline - .now()
    guard rest > .zero else { throw RegionError("it was not checked, because other stores did not respond in time") }
    try await storage.archive(at: access.place, key: access.key).checkAccess(within: rest)
  }
}
