import Bookie
import EventLoops

/// Divides the memory budget of a process among its buffers and caches. It only lowers their defaults, and a setting for one of
/// them overrides it. The rest of the process's memory is for topics, connections, the allocator and the page cache.
struct MemoryPlan: Sendable {
  private let budget: Int

  /// - Parameter megabytes: the configured budget; 0 for half of `limit`.
  init(megabytes: Int, limit: Int = System.memoryLimit) { budget = megabytes > 0 ? megabytes << 20 : limit / 2 }

  func apply(to region: inout StandaloneConfiguration, bookies: Int) {
    let own: Int = bookies > 0 ? budget * 2 / 3 : budget
    Self.lower(&region.broker.maxReadsInFlightSize, to: own / 2)
    // The publish queues take half as much again.
    Self.lower(&region.broker.maxMessagePublishBufferSize, to: own / 6)
    Self.lower(&region.broker.managedLedgerCacheSize, to: own / 6)
    Self.lower(&region.tieredStorage.engine.cacheBytes, to: own / 12)
    if bookies > 0 { Self.fit(&region.storage.bookie, into: (budget - own) / bookies) }
  }

  func apply(to bookie: inout BookieConfiguration) { Self.fit(&bookie, into: budget) }

  private static func fit(_ bookie: inout BookieConfiguration, into bytes: Int) {
    lower(&bookie.writeCacheSize, to: bytes / 2)
    lower(&bookie.readCacheSize, to: bytes / 4)
    lower(&bookie.maximumWaitingBytes, to: max(bytes / 4, 16 << 20))
  }

  private static func lower(_ size: inout Int, to most: Int) { size = min(size, max(4, most >> 20) << 20) }
}
