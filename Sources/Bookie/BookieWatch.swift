import EventLoops
import MetadataStore
import Telemetry

/// Looks at the disks from time to time, and keeps the cluster informed: whether the bookie is read-only, which of its entries
/// are damaged, whether it may have lost some, and which numbers of ledgers are taken.
///
/// `/bookies/damaged/<bookie>/<ledger>` has the numbers of damaged entries (`DamageRecord`). Whoever repairs them writes them to
/// the bookie again, by which they disappear from the list.
/// `/bookies/limbo/<bookie>` has `limbo <highest ledger>` while a part of the journal is lost. Whoever has compared every ledger
/// up to that one with its replicas, and restored what was missing, writes `repaired <highest ledger>`.
final class BookieWatch: Sendable {
  private let storage: BookieStorage
  private let metadata: any MetadataStore
  private let registration: Registration
  private let logger: Logger
  private let task = NIOLockedValueBox<Task<Void, Never>?>(nil)
  private let told = NIOLockedValueBox(Told())
  private let lastLook = NIOLockedValueBox<Task<Void, Never>?>(nil)

  /// What the cluster knows of damaged entries.
  private struct Told {
    /// Whether it was asked: what it knew before a restart is not to be written over.
    var isLoaded = false
    var isBehind = false
    var records: [Int64: DamageRecord] = [:]
  }

  init(storage: BookieStorage, metadata: any MetadataStore, registration: Registration, logger: Logger) {
    self.storage = storage
    self.metadata = metadata
    self.registration = registration
    self.logger = logger
  }

  private var damagePrefix: String { "/bookies/damaged/\(storage.configuration.bookieID)/" }
  private var limboKey: String { "/bookies/limbo/\(storage.configuration.bookieID)" }

  /// Starts looking; `eventLoop` has the time.
  func start(on eventLoop: any EventLoop) {
    let loop = Task(on: eventLoop) { [self] in
      while !Task.isCancelled {
        await look()
        await pauseUnlessCancelled(for: storage.configuration.diskCheckInterval)
      }
    }
    task.withLockedValue { $0 = loop }
  }

  func end() async {
    let loop = task.withLockedValue { $0 }
    loop?.cancel()
    await loop?.value
  }

  /// Looks at everything once, after looks that have begun: of two at once, the older could be the last to tell the cluster.
  func look() async {
    let look = lastLook.withLockedValue { last in
      let look = Task(on: MultiThreadedEventLoopGroup.singleton.next()) { [self, last] in
        await last?.value
        await lookOnce()
      }
      last = look
      return look
    }
    await look.value
  }

  private func lookOnce() async {
    do {
      _ = try await blocking { [storage] in storage.checkDisks() }
      try await registration.update(problem: storage.refusal)
      try await followDamage()
      try await followLimbo()
      try await storage.reserveNumbers(in: metadata)
    } catch is CancellationError {
      return
    } catch {
      report(error)
    }
  }

  private func report(_ error: any Error) {
    logger.warning("failed to publish bookie state to the metadata store", metadata: ["error": "\(error)"])
  }

  private func followDamage() async throws {
    if !told.withLockedValue({ $0.isLoaded }) { try await loadDamage() }
    let isBehind = told.withLockedValue { told in
      if storage.damage.takeChange() { told.isBehind = true }
      return told.isBehind
    }
    guard isBehind else { return }
    // Before it is told: what changes meanwhile is told the next time, and all of it if this fails.
    told.withLockedValue { $0.isBehind = false }
    do {
      try await publishDamage()
    } catch {
      told.withLockedValue { $0.isBehind = true }
      throw error
    }
  }

  /// What was reported before a restart is still damaged, as far as anybody knows.
  private func loadDamage() async throws {
    for record in try await metadata.list(prefix: damagePrefix) {
      guard let ledgerID = Int64(record.key.dropFirst(damagePrefix.count)) else { continue }
      let known = DamageRecord(text: String(decoding: record.value, as: UTF8.self))
      told.withLockedValue { $0.records[ledgerID] = known }
      storage.damage.add(ledgerID, known.entryIDs)
    }
    told.withLockedValue { $0.isLoaded = true }
  }

  private func publishDamage() async throws {
    var gone = told.withLockedValue { $0.records }
    for item in storage.damage.all {
      let record = DamageRecord(item.entryIDs)
      if gone.removeValue(forKey: item.ledgerID) == record { continue }
      try await metadata.put("\(damagePrefix)\(item.ledgerID)", Array(record.text.utf8))
      told.withLockedValue { $0.records[item.ledgerID] = record }
    }
    for ledgerID in gone.keys {
      try await metadata.delete("\(damagePrefix)\(ledgerID)")
      told.withLockedValue { $0.records[ledgerID] = nil }
    }
  }

  /// Ends the limbo, for good.
  func leaveLimbo() async throws {
    storage.leaveLimbo()
    await storage.checkpoint()
    try await metadata.delete(limboKey)
  }

  private func followLimbo() async throws {
    guard case .through(let last) = storage.state.withLockedValue({ $0.table.limbo }) else { return }
    let record = try await metadata.get(limboKey)
    if let record, record.value == Array("repaired \(last)".utf8) {
      try await leaveLimbo()
      logger.notice("repaired all ledgers affected by the damaged journal")
    } else if record?.value != Array("limbo \(last)".utf8) {
      try await metadata.put(limboKey, Array("limbo \(last)".utf8))
    }
  }
}

extension BookieStorage {
  /// Whether ordinary adds are accepted.
  var isWritable: Bool { state.withLockedValue { $0.disks.mode == .writable } }

  /// Why ordinary adds are not accepted, and what to do about it; nil: they are.
  var refusal: String? {
    let disks = state.withLockedValue { $0.disks }
    guard disks.mode != .writable else { return nil }
    let full = disks.levels.filter { $0.value >= .full }.keys.sorted()
    guard !full.isEmpty else {
      return disks.isForced
        ? "an operator made the bookie read-only; undo this with `meridian bookie readonly off --bookie "
          + "\(configuration.bookieID)`"
        : "it is read-only"
    }
    return "\(noSpaceProblem) is left for \(full.joined(separator: ", ")); delete topics or add disk space"
  }
}

/// The start of the problem that a full bookie registers. Brokers of all releases recognize it.
package let noSpaceProblem: String = "no space"
