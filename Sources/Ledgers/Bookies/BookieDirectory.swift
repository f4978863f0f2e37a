import EventLoops
import MetadataStore
import Telemetry

/// Which bookies are registered, where they listen, and which failed of late. Shared by all loops of a client.
final class BookieDirectory: Sendable {
  private struct State {
    var registered: [String: BookieInfo] = [:]
    var stays: [String: BookiePlace.Stay] = [:]
    /// The bookies that may have left and returned since the last read.
    var interrupted: Set<String> = []
    var reputation: BookieReputation
    var watcher: Task<Void, Never>?
    /// Reads the registrations after a change, and once more if there was another one meanwhile.
    var reader: Task<Void, Never>?
    var isStale = false
    var observers: [@Sendable () -> Void] = []
    var isShutDown = false
    var quarantines: Int64 = 0
    /// Reads of the registrations that were begun, and the latest of them that is in `registered`.
    var reads = (begun: 0, applied: 0)
  }

  /// Between attempts to read the registrations, or to watch them.
  private static let retryPause = Duration.milliseconds(500)
  /// Between reads of the registrations, however often they change.
  private static let rest = Duration.milliseconds(100)

  private let metadata: any MetadataStore
  private let logger: Logger
  private let state: NIOLockedValueBox<State>
  private let loop = MultiThreadedEventLoopGroup.singleton.next()

  init(metadata: any MetadataStore, limits: BookieReputation.Limits, logger: Logger) {
    self.metadata = metadata
    self.logger = logger
    state = NIOLockedValueBox(State(reputation: BookieReputation(limits)))
  }

  /// The registered bookies that new entries may go to, as last seen.
  var available: [BookieInfo] {
    state.withLockedValue { $0.registered.values.filter { !$0.isReadOnly && !$0.isDraining } }
  }

  /// All registered bookies by id, as last seen: also those that are read-only or draining.
  var registered: [String: BookieInfo] { state.withLockedValue { $0.registered } }

  /// The place of each registered bookie, as last seen.
  var stays: [String: BookiePlace.Stay] { state.withLockedValue { $0.stays } }

  /// Bookies that failed within the memory of failures, or are quarantined.
  var suspects: Set<String> {
    let now = NIODeadline.now()
    return state.withLockedValue { $0.reputation.avoided(now: now) }
  }

  /// Bookies that failed within the memory of failures.
  var failing: Set<String> {
    let now = NIODeadline.now()
    return state.withLockedValue { $0.reputation.failing(now: now) }
  }

  /// Bookies that failed so often that they are left alone for long.
  var quarantined: Set<String> {
    let now = NIODeadline.now()
    return state.withLockedValue { $0.reputation.quarantined(now: now) }
  }

  /// How often a bookie was put into quarantine.
  var quarantines: Int64 { state.withLockedValue { $0.quarantines } }

  func noteBusy(_ bookie: String) { state.withLockedValue { $0.reputation.wasBusy(bookie, now: .now()) } }

  /// Remembers that the bookie failed.
  func noteFailure(of bookie: String, count: Int = 1) {
    let now = NIODeadline.now()
    let isNew = state.withLockedValue { state in
      let isNew = state.reputation.failed(bookie, count: count, now: now)
      if isNew { state.quarantines += 1 }
      return isNew
    }
    if isNew {
      logger.warning(
        "quarantined bookie after repeated failures; check its log and its disks",
        metadata: ["bookie": "\(bookie)"])
    }
  }

  /// The bookie did what it was asked.
  func noteSuccess(of bookie: String) {
    state.withLockedValue { $0.reputation.succeeded(bookie) }
  }

  /// Calls `observer`, on any thread, whenever the bookies that are there to stay, or the racks that take entries, have changed.
  func onChange(_ observer: @escaping @Sendable () -> Void) {
    state.withLockedValue { $0.observers.append(observer) }
  }

  /// Reads the registrations and, the first time, begins to watch them.
  func refresh() async throws(LedgerError) {
    do {
      if state.withLockedValue({ $0.watcher == nil && !$0.isShutDown }) {
        let events = try await metadata.watch(prefix: BookieRegistration.root)
        let watcher = Task(on: loop) { [weak self, metadata] in
          var events = events
          while !Task.isCancelled {
            for await event in events where BookieRegistration.concerns(event.key) {
              guard let self else { return }
              if event.kind == .delete, let id = event.key.split(separator: "/").last {
                self.state.withLockedValue { _ = $0.interrupted.insert(String(id)) }
              }
              self.noteChange()
            }
            // The store can no longer vouch for completeness: it is watched, and read, anew.
            await pauseUnlessCancelled(for: Self.retryPause)
            guard self != nil, !Task.isCancelled else { return }
            guard let next = try? await metadata.watch(prefix: BookieRegistration.root) else { continue }
            events = next
            self?.noteGap()
            self?.noteChange()
          }
        }
        let isSecond = state.withLockedValue { state in
          if state.watcher != nil || state.isShutDown { return true }
          state.watcher = watcher
          return false
        }
        if isSecond { watcher.cancel() }
      }
      try await readAll()
    } catch {
      throw .metadata("failed to read the list of bookies: \(error)")
    }
  }

  /// All that changes while the registrations are read is read together.
  private func noteChange() {
    state.withLockedValue { state in
      state.isStale = true
      guard state.reader == nil, !state.isShutDown else { return }
      state.reader = Task(on: loop) { [weak self] in
        while let self, self.takeStale() {
          await self.readUntilDone()
          await pauseUnlessCancelled(for: Self.rest)
        }
      }
    }
  }

  private func noteGap() { state.withLockedValue { $0.interrupted = Set($0.stays.keys) } }

  private func takeStale() -> Bool {
    state.withLockedValue { state in
      if !state.isStale { state.reader = nil }
      defer { state.isStale = false }
      return state.isStale
    }
  }

  /// Reads until that succeeds: what has changed is told once only.
  private func readUntilDone() async {
    while !Task.isCancelled {
      do {
        return try await readAll()
      } catch {
        noteGap()
        logger.warning("failed to read the list of bookies; retrying", metadata: ["error": "\(error)"])
      }
      await pauseUnlessCancelled(for: Self.retryPause)
    }
  }

  /// Where the bookie listens: as last seen or, if that is unknown, `isStale`, or about to be read, as registered now; nil
  /// if it is not. Where that cannot be looked at, it is where it was.
  func resolve(_ bookie: String, isStale: Bool) async -> BookieInfo? {
    let (known, hasChanged) = state.withLockedValue { ($0.registered[bookie], $0.isStale) }
    if !isStale, !hasChanged, let known { return known }
    for prefix in [BookieRegistration.available, BookieRegistration.readOnly] {
      do {
        if let record = try await metadata.get(prefix + bookie), let info = BookieRegistration.parse(record) {
          return info
        }
      } catch {
        return known
      }
    }
    return isStale ? nil : known
  }

  func shutdown() {
    state.withLockedValue { state in
      state.isShutDown = true
      state.watcher?.cancel()
      state.watcher = nil
      state.reader?.cancel()
      state.reader = nil
      state.observers = []
    }
  }

  /// The rack of each, or nil for one that is read-only.
  private static func usable(_ bookies: [String: BookieInfo]) -> [String: String?] {
    bookies.filter { !$0.value.isDraining }.mapValues { $0.isReadOnly ? nil : $0.rack }
  }

  /// Several may run at once: what an earlier one found never replaces what a later one found.
  private func readAll() async throws {
    let number = state.withLockedValue { state in
      state.reads.begun += 1
      return state.reads.begun
    }
    let found = try await BookieRegistration.readAll(metadata) { key in
      logger.warning("failed to read bookie registration", metadata: ["key": "\(key)"])
    }
    let observers: [@Sendable () -> Void] = state.withLockedValue { state in
      guard number > state.reads.applied else { return [] }
      state.reads.applied = number
      let isSame = Self.usable(state.registered) == Self.usable(found)
      state.registered = found
      let before: [String: BookiePlace.Stay] = state.stays.filter { !state.interrupted.contains($0.key) }
      state.interrupted = []
      state.stays = found.mapValues { bookie in
        var stay = BookiePlace.Stay(place: BookiePlace(bookie), arrival: number)
        if let old = before[bookie.id], stay.place.isCovered(by: old.place) { stay.arrival = old.arrival }
        return stay
      }
      return isSame ? [] : state.observers
    }
    for observer in observers { observer() }
  }
}
