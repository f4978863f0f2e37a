import Bookie
import EventLoops
import Inputs
import Ledgers

/// A bookie as the console shows it.
struct ConsoleBookieRow: Encodable, Sendable {
  enum State: String, Encodable { case writable, readOnly, draining, down, unknown }

  private struct Storage: Encodable {
    let ledgers, entryLogs, writeCacheBytes, damagedEntries: Int
    let liveEntryLogBytes: Int64
    let inLimbo: Bool
  }

  let id: String
  private(set) var state: State
  private var problem, address, rack, group: String?
  private var httpPort: Int?
  private var freeDiskBytes, totalDiskBytes: Int64?
  private var responseMs: Double?
  private var storage: Storage?

  /// A bookie that belongs to the region and is not registered.
  init(down id: String, rack: String?, group: String?) {
    (self.id, self.rack, self.group, state) = (id, rack, group, .down)
    problem = "The bookie is not registered: start it, or decommission it."
  }

  /// - Parameters:
  ///   - responseTime: nil if the bookie did not answer.
  ///   - local: the bookie, if it runs in this process. On a full disk, it may be unable to update its registration.
  init(_ info: BookieInfo, responseTime: TimeAmount?, local: Bookie?) {
    let isReadOnly: Bool = local.map { $0.refusal != nil } ?? info.isReadOnly
    (id, state) = (info.id, info.isDraining ? .draining : isReadOnly ? .readOnly : .writable)
    problem = local == nil ? info.problem : local?.refusal
    (address, httpPort) = ("\(HostText(host: info.host, port: info.port))", info.httpPort)
    (rack, group, freeDiskBytes, totalDiskBytes) = (info.rack, info.group, info.freeDiskBytes, info.totalDiskBytes)
    responseMs = responseTime.map { Double($0.nanoseconds / 1000) / 1000 }
    if responseTime == nil {
      (state, problem) = (.unknown, "The bookie is registered, but did not answer a read request.")
    }
    storage = (local?.statistics()).map {
      Storage(
        ledgers: $0.ledgers, entryLogs: $0.entryLogs, writeCacheBytes: $0.writeCacheBytes,
        damagedEntries: $0.damagedEntries, liveEntryLogBytes: $0.liveEntryLogBytes, inLimbo: $0.isInLimbo)
    }
  }
}
