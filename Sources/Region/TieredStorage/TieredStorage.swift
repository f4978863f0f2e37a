import ObjectStore
import Backup
import Access
import Admin
import Catalog
import EventLoops
import Inputs
import MeshHealth
import MetadataStore
import Offload
import TopicLog
import Topics

/// Turns offload policies into archives. Its members can be called from any loop.
final class TieredStorage: Sendable {
  let defaults: OffloadFields
  let registry: OffloadPlaceRegistry
  let counts: NIOLockedValueBox<OffloadCounts> = NIOLockedValueBox(OffloadCounts())
  private let configuration: TieredStorageConfiguration
  private let policies: PolicyStore
  private let doorkeeper: Doorkeeper
  private let stores: OpenStores

  init(
    _ configuration: TieredStorageConfiguration, broker: BrokerConfiguration, policies: PolicyStore,
    metadata: any MetadataStore
  ) {
    (self.configuration, self.policies) = (configuration, policies)
    (defaults, doorkeeper) = (broker.offload, broker.doorkeeper)
    registry = OffloadPlaceRegistry(metadata: metadata)
    stores = OpenStores(incarnation: broker.incarnation, configuration: configuration.engine)
  }

  func close() async throws { try await stores.close() }

  var samples: [MetricSample] {
    counts.withLockedValue { $0 }.samples(cluster: policies.localCluster, cachedBytes: stores.cachedBytes)
  }

  /// The archive at a place that a namespace has used.
  func archive(_ record: OffloadPlaceRegistry.Record) throws -> ObjectArchive {
    try archive(at: OffloadPlace(identifier: record.place), key: record.key)
  }

  func archive(at place: OffloadPlace, key: OffloadPolicy.Key?) throws -> ObjectArchive {
    try stores.archive(
      in: configuration.store(at: place, key: key, broker: defaults), identifier: place.identifier)
  }

  /// Backups reach their stores with the same drivers and settings.
  var backupAccess: BackupAccess {
    BackupAccess { [self] location in
      var store: ObjectStoreConfiguration = configuration.store(
        at: try location.place(defaults: defaults), key: nil, broker: defaults)
      if let path = location.credentialsFile {
        (store.credentials, store.role) = (.file(path: path, profile: nil), nil)
      }
      return try stores.driver(of: store)
    } readKeyFile: { path in
      try await NIOThreadPool.singleton.runIfActive { try TextFile.read(path) }
    }
  }

  private func policy(of topic: TopicName) -> OffloadPolicy {
    OffloadPolicy(
      topic: policies.cachedTopicPolicies(for: topic), namespace: policies.cachedPolicies(for: topic.namespace),
      broker: defaults)
  }

  private static func unapproved(_ target: OffloadPolicy.Target) -> String {
    "only a superuser may choose \(target.place); set the offload policy again as a superuser"
  }
}

extension TieredStorage: LedgerArchives {
  func list() async throws -> ArchiveListing {
    // A restored registry lacks the places that were first used after the dump. Policies have the newest credentials.
    var uses: [(namespace: String, place: String, key: OffloadPolicy.Key?)] = []
    for (_, namespace, policy) in policies.requestedOffloadPolicies(broker: defaults) {
      guard let target = try? policy.target(), try await allows(target, in: namespace) else { continue }
      uses.append(("\(namespace)", target.place.identifier, target.key))
    }
    for record in try await registry.all() { uses.append((record.namespace, record.place, record.key)) }
    var listing: ArchiveListing = ArchiveListing()
    for place in Set(uses.map { $0.place }).sorted() {
      let users = uses.filter { $0.place == place }
      let namespaces: Set<String> = Set(users.map { $0.namespace })
      var tried: Set<OffloadPolicy.Key?> = []
      var failure: String?
      for user in users where tried.insert(user.key).inserted {
        do {
          let found: [ArchivedLedger] = try await archive(at: OffloadPlace(identifier: place), key: user.key).copies()
          // A tenant's store must not supply ledgers to other tenants.
          listing.copies += found.filter {
            namespaces.contains($0.topic.split(separator: "/").prefix(2).joined(separator: "/"))
          }
          failure = nil
          break
        } catch {
          failure = "\(error)"
        }
      }
      if let failure { for namespace in namespaces { listing.failures[namespace] = failure } }
    }
    return listing
  }

  func destination(of path: String) async throws -> any LedgerArchive {
    let topic: TopicName = try TopicName(storagePath: path)
    // The cache may lack a policy that was just set through another broker.
    let policy: OffloadPolicy = try await OffloadPolicy(
      topic: policies.topicPolicies(for: topic).effective, namespace: policies.policies(for: topic.namespace),
      broker: defaults)
    if let problem: String = try await problem(with: policy, in: topic.namespace) {
      throw NoOffloadDestination(problem)
    }
    let target: OffloadPolicy.Target = try policy.target()
    let archive: ObjectArchive = try archive(at: target.place, key: target.key)
    try await registry.add(target, in: topic.namespace)
    // The upload reports a key that does not work.
    try? await rememberKey(of: target, in: topic.namespace)
    return MeteredArchive(archive: archive, counts: counts)
  }

  func archive(holding ledger: ArchivedLedger) async throws -> any LedgerArchive {
    let topic: TopicName = try TopicName(storagePath: ledger.topic)
    // The current policy has the newest credentials. If it lacks them, the registry has the last ones that were used.
    let current: OffloadPolicy = policy(of: topic)
    if !current.omitsNamespaceKey, let target = try? current.target(), target.place.identifier == ledger.store,
      try await allows(target, in: topic.namespace)
    {
      return MeteredArchive(archive: try archive(at: target.place, key: target.key), counts: counts)
    }
    // The registry has one key for a namespace's place, which may be that of another topic.
    if let former = policies.formerOffloadPolicy(of: topic, broker: defaults), !former.omitsNamespaceKey,
      let target = try? former.target(), target.place.identifier == ledger.store,
      try await allows(target, in: topic.namespace)
    {
      return MeteredArchive(archive: try archive(at: target.place, key: target.key), counts: counts)
    }
    let place: OffloadPlace = try OffloadPlace(identifier: ledger.store)
    guard let record = try await registry.record(of: place, in: topic.namespace) else {
      throw RegionError("no credentials are known for \(place); set an offload policy for it on \(topic.namespace)")
    }
    return MeteredArchive(archive: try archive(record), counts: counts)
  }
}

extension TieredStorage: OffloadAuthority {
  /// Earlier releases and other regions store policies without asking who set them, so each use is checked.
  func allows(_ target: OffloadPolicy.Target, in namespace: NamespaceName) async throws -> Bool {
    guard target.needsSuperuser, doorkeeper.settings.authorizes else { return true }
    return try await registry.record(of: target.place, in: namespace)?.isApproved == true
  }

  func approve(_ target: OffloadPolicy.Target, in namespace: NamespaceName) async throws {
    try await registry.add(target, in: namespace)
  }

  func rememberKey(of target: OffloadPolicy.Target, in namespace: NamespaceName) async throws {
    guard let record = try await registry.record(of: target.place, in: namespace), record.key != target.key,
      try await allows(target, in: namespace)
    else { return }
    try await archive(at: target.place, key: target.key).checkAccess(for: "\(namespace)")
    try await registry.add(target, in: namespace, isAccepted: true)
  }

  func checkStores() async throws -> [ObjectStoreCheck] {
    try await StoreProbe(storage: self, policies: policies).run()
  }

  func problem(with policy: OffloadPolicy, in namespace: NamespaceName) async throws -> String? {
    let target: OffloadPolicy.Target
    do throws(InputError) { target = try policy.target() } catch { return "\(error)" }
    return try await allows(target, in: namespace) ? nil : Self.unapproved(target)
  }
}

extension TopicName {
  /// Undoes `storagePath`.
  fileprivate init(storagePath path: String) throws {
    let parts: [Substring] = path.split(separator: "/")
    guard parts.count == 4, let localName = TopicName.decodeLocalName(parts[3]) else {
      throw RegionError("\(path.shown) is not the log of a topic, and cannot be offloaded")
    }
    try self.init(
      domain: .persistent, namespace: NamespaceName(tenant: String(parts[0]), localName: String(parts[1])),
      localName: localName)
  }
}
