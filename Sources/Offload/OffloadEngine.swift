import EventLoops
import ObjectStore

/// What all archives of a broker share: the read cache, the upload throttle and the limits on concurrent requests.
/// A broker has one. Its members can be called from any loop.
package final class OffloadEngine: Sendable {
  package struct Configuration: Hashable, Sendable {
    /// The memory for blocks and indexes of offloaded ledgers.
    package var cacheBytes: Int = 64 << 20
    /// How far a sequential reader's blocks are fetched in advance; 0 for no read-ahead.
    package var readAheadBytes: Int = 16 << 20
    /// The broker's total rate of uploading and of reading back for verification; nil for no limit.
    package var uploadBytesPerSecond: Int? = 64 << 20
    /// Ledgers that are uploaded to one store at the same time. Each holds one part in memory.
    package var concurrentUploads: Int = 2
    /// Range reads in flight to one store.
    package var concurrentReads: Int = 16
    /// A block that could only hold a larger entry is not read, because a store can describe blocks of any size. This is
    /// the highest `maxMessageSize`, since the setting may have been higher when an entry was stored.
    package var largestEntryBytes: Int = 60 << 20
    /// The sweep leaves younger objects and uploads alone.
    package var sweepGraceMs: Int64 = 24 * 3_600_000
    /// Owners of a ledger must agree on it to resume each other's uploads, so it is not a setting.
    var blockBytes: Int = 1 << 20

    package init() {}
  }

  let configuration: Configuration
  let keys: ObjectKeys
  let group: any EventLoopGroup
  let cache: BlockCache
  let throttle: SharedPacer
  /// The gates bound the memory of all stores together. A namespace or tenant whose stores hang can fill only its share.
  let uploads: StoreGate
  /// A read costs its size in MiB.
  let reads: StoreGate
  /// For deletions and checks of credentials.
  let requests: StoreGate = StoreGate(FairSlots.Limits(total: 64, tenant: 16, namespace: 8, store: 8))

  /// - Parameter incarnation: the region's. It separates the objects of regions that share a store.
  /// - Parameter group: runs uploads and range reads. A loop that serves no topic keeps their work away from producers.
  package init(incarnation: UInt64, configuration: Configuration = .init(), on group: any EventLoopGroup) {
    self.configuration = configuration
    self.group = group
    keys = ObjectKeys(incarnation: incarnation)
    cache = BlockCache(limit: configuration.cacheBytes)
    throttle = SharedPacer(bytesPerSecond: configuration.uploadBytesPerSecond ?? 0)
    let ledgers: Int = configuration.concurrentUploads
    uploads = StoreGate(
      FairSlots.Limits(total: 16 * ledgers, tenant: 4 * ledgers, namespace: 2 * ledgers, store: ledgers))
    let ranges: Int = configuration.concurrentReads
    reads = StoreGate(FairSlots.Limits(total: 32 * ranges, tenant: 8 * ranges, namespace: 4 * ranges, store: ranges))
  }

  /// The memory that the read cache uses.
  package var cachedBytes: Int { cache.bytes }

  /// Returns the archive in an object store. This is cheap and sends no request.
  /// - Parameter store: the text that topic records save to find the store again.
  package func archive(in objects: any ObjectStore, store: String) -> ObjectArchive {
    ObjectArchive(store: store, objects: objects, engine: self)
  }
}
