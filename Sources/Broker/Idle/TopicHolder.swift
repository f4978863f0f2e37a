import Access
import Bytes
import Catalog
import EventLoops
import Topics

/// The topics of a namespace that stay loaded for the report on a lost region.
private struct HeldTopics: Sendable {
  /// What a selection depends on. Later writes do not matter, because a lost region sends nothing.
  struct Basis: Equatable, Sendable {
    let listing: IdleTopics.Listing
    let lost: Set<OriginKey>
    let limit: Int
  }

  var names: Set<TopicName> = []
  /// No other topic has a newer message of a lost region.
  var omittedThroughMs: Int64?
  /// Nil if the selection must be repeated.
  var basis: Basis?
}

/// Selects the topics with the greatest times, in memory that is proportional to the limit.
private struct NewestTopics {
  let limit: Int
  var times: [Name: Int64] = [:]
  var omittedThroughMs: Int64?

  mutating func add(_ name: Name, lastMs: Int64) {
    if lastMs > omittedThroughMs ?? 0 { times[name] = lastMs }
  }

  mutating func trim() {
    for (name, lastMs) in times.sorted(by: { ($0.value, $0.key) > ($1.value, $1.key) }).dropFirst(limit) {
      (times[name], omittedThroughMs) = (nil, max(omittedThroughMs ?? 0, lastMs))
    }
  }
}

/// Keeps topics loaded for the report on a lost region. Thread-safe.
package final class TopicHolder: Sendable {
  private let context: BrokerContext
  private let directory: TopicDirectory
  private let idleTopics: IdleTopics
  private let catalog: TopicCatalog
  private let indexer: IdleIndexer
  private let topics: TopicProvider
  private let inventory: BrokerInventory
  private let heldTopics: NIOLockedValueBox<[NamespaceName: HeldTopics]> = NIOLockedValueBox([:])

  init(
    context: BrokerContext, directory: TopicDirectory, idleTopics: IdleTopics, catalog: TopicCatalog,
    indexer: IdleIndexer, topics: TopicProvider, inventory: BrokerInventory
  ) {
    (self.context, self.directory) = (context, directory)
    (self.idleTopics, self.catalog) = (idleTopics, catalog)
    (self.indexer, self.topics, self.inventory) = (indexer, topics, inventory)
  }

  /// The topics that must not be unloaded.
  package var heldNames: Set<TopicName> {
    heldTopics.withLockedValue { $0.values.reduce(into: []) { $0.formUnion($1.names) } }
  }

  /// Loads this broker's topics of a namespace, so that their watermarks are known, and keeps them loaded until
  /// ``releaseTopics(except:)``. The namespaces share half of `maxLoadedTopics` equally, and each prefers the topics that
  /// may have the newest messages of the `lost` regions. Throws while too little is known to select them.
  package func holdTopics(
    in namespace: NamespaceName, among namespaces: Int, lost: Set<OriginKey>, atMost most: Int = .max
  ) async throws {
    let share: Int =
      context.configuration.maxLoadedTopics > 0 ? max(1, context.configuration.maxLoadedTopics / 2 / namespaces) : .max
    let limit: Int = min(share, most)
    guard let listing = indexer.currentListing(of: namespace) else {
      throw BrokerError.notReady("The topics of \(namespace) are being listed")
    }
    let basis: HeldTopics.Basis = HeldTopics.Basis(listing: listing, lost: lost, limit: limit)
    var held: HeldTopics = heldTopics.withLockedValue { $0[namespace] } ?? HeldTopics()
    if held.basis != basis { held = try await selectTopics(in: namespace, basis) }
    heldTopics.withLockedValue { $0[namespace] = held }
    for name in held.names.sorted()
    where !directory.isLoaded(name) && context.owns(name) && !context.policies.isBeingDeleted(name) {
      try Task.checkCancellation()
      if try await catalog.exists(name) { _ = try await topics.topic(name, createIfMissing: false) }
    }
  }

  private func selectTopics(in namespace: NamespaceName, _ basis: HeldTopics.Basis) async throws -> HeldTopics {
    var newest: NewestTopics = NewestTopics(limit: basis.limit)
    // A topic whose time is unknown is never omitted: the bound would be the present, and would hide every loss.
    var unknown: Set<Name> = presentNames(in: namespace)
    var unread: [Name] = []
    for shard in 0..<IdleNamespace.shardCount {
      idleTopics.scan(namespace, shard: shard) { name, times in
        if let times { newest.add(name, lastMs: times.lastClosedMs) } else { unread.append(name) }
      }
      guard unread.count <= basis.limit else {
        throw BrokerError.notReady("The metadata of the topics of \(namespace) is being read")
      }
      if newest.times.count / 2 > basis.limit { newest.trim() }
      await Task.yield()
    }
    unknown.formUnion(presentNames(in: namespace).union(unread))
    for (_, inventory) in await inventory.loadedInventory() where inventory.name.namespace == namespace {
      let name: Name = Name(inventory.name.localName)
      unknown.remove(name)
      let received: [TopicInventory.Origin] = inventory.origins.filter { basis.lost.contains($0.key) }
      if let lastMs = received.map(\.storedAtMs).max() { newest.add(name, lastMs: max(1, lastMs)) }
    }
    newest.trim()
    return HeldTopics(
      names: Set(unknown.union(newest.times.keys).compactMap { IdleTopics.topic($0, in: namespace) }),
      omittedThroughMs: newest.omittedThroughMs, basis: unknown.isEmpty ? basis : nil)
  }

  private func presentNames(in namespace: NamespaceName) -> Set<Name> {
    Set(directory.present(in: namespace).filter(\.isPersistent).map { Name($0.localName) })
  }

  package func releaseTopics(except namespaces: Set<NamespaceName>) {
    heldTopics.withLockedValue { $0 = $0.filter { namespaces.contains($0.key) } }
  }

  /// A time after which none of the topics that ``holdTopics(in:among:lost:)`` left out has a message of a lost region;
  /// nil if it left out none.
  package func omittedThroughMs(in namespace: NamespaceName) -> Int64? {
    heldTopics.withLockedValue { $0[namespace]?.omittedThroughMs }
  }
}
