import Bytes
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
    /// The sweep leaves younger objects and uploads alone.
    package var sweepGraceMs: Int64 = 24 * 3_600_000
    /// Owners of a ledger must agree on it to resume each other's uploads, so it is not a setting.
    var blockBytes: Int = 1 << 20

    package init() {}
  }

  /// Each store has its own, so that a slow store does not delay the others.
  struct Gates: Sendable {
    let uploads: ConcurrencyLimit
    let reads: ConcurrencyLimit
  }

  let configuration: Configuration
  let keys: ObjectKeys
  let group: any EventLoopGroup
  let cache: BlockCache
  let throttle: SharedPacer
  private let gates: NIOLockedValueBox<[Name: Gates]> = NIOLockedValueBox([:])

  /// - Parameter incarnation: the region's. It separates the objects of regions that share a store.
  /// - Parameter group: runs uploads and range reads. A loop that serves no topic keeps their work away from producers.
  package init(incarnation: UInt64, configuration: Configuration = .init(), on group: any EventLoopGroup) {
    self.configuration = configuration
    self.group = group
    keys = ObjectKeys(incarnation: incarnation)
    cache = BlockCache(limit: configuration.cacheBytes)
    throttle = SharedPacer(bytesPerSecond: configuration.uploadBytesPerSecond ?? 0)
  }

  /// The memory that the read cache uses.
  package var cachedBytes: Int { cache.bytes }

  /// Returns the archive in an object store. This is cheap and sends no request.
  /// - Parameter store: the text that topic records save to find the store again.
  package func archive(in objects: any ObjectStore, store: String) -> ObjectArchive {
    let shared: Gates = gates.withLockedValue { gates in
      let found: Gates =
        gates[Name(store)]
        ?? Gates(
          uploads: ConcurrencyLimit(configuration.concurrentUploads),
          reads: ConcurrencyLimit(configuration.concurrentReads))
      gates[Name(store)] = found
      return found
    }
    return ObjectArchive(store: store, objects: objects, engine: self, gates: shared)
  }
}
