import EventLoops
import Ledgers
import Queues

/// The decoded blocks and indexes of all offloaded ledgers of a broker, within a memory limit.
///
/// Readers that need the same item share one fetch. Failures are not cached. The least recently used item is evicted
/// first. The lock is never held while waiting.
final class BlockCache: Sendable {
  struct Key: Hashable, Sendable {
    let ledgerID: Int64
    let token: UInt64
    /// Nil for the index.
    let block: Int?
  }

  enum Item: Sendable {
    case index(ObjectIndex)
    case entries(LedgerEntries, cost: Int)

    fileprivate var cost: Int {
      switch self {
      case .index(let index): BlockCache.overhead + index.blocks.count * MemoryLayout<Block>.stride
      case .entries(_, let cost): BlockCache.overhead + cost
      }
    }
  }

  /// Returns a result for each of the keys, in their order.
  typealias Fetch = @Sendable ([Key]) async throws -> [Result<Item, any Error>]
  private typealias Flight = Task<[Result<Item, any Error>], Never>

  private struct Resident {
    let item: Item
    let lastUse: Int
    /// What it adds to `aheadBytes` until it is first read.
    let ahead: Int
  }

  private struct State {
    var residents: [Key: Resident] = [:]
    /// Oldest first. Only the latest use of a key counts.
    var uses: Deque<(key: Key, number: Int)> = Deque()
    var lastUse: Int = 0
    var flights: [Key: (flight: Flight, position: Int)] = [:]
    var bytes: Int = 0
    /// Read-ahead that is cached and not yet read.
    var aheadBytes: Int = 0
    /// Read-ahead that is in flight, by store.
    var requestedBytes: [String: Int] = [:]

    mutating func request(_ bytes: Int, from store: String) {
      let sum: Int = requestedBytes[store, default: 0] + bytes
      requestedBytes[store] = sum == 0 ? nil : sum
    }

    /// Makes an item the most recently used one.
    mutating func keep(_ item: Item, at key: Key, ahead: Int) {
      lastUse += 1
      residents[key] = Resident(item: item, lastUse: lastUse, ahead: ahead)
      uses.append((key, lastUse))
      guard uses.count > 2 * residents.count + 64 else { return }
      for _ in 0..<uses.count {
        if let use = uses.popFirst(), residents[use.key]?.lastUse == use.number { uses.append(use) }
      }
    }
  }

  private enum Found {
    case item(Item)
    case flight(Flight, position: Int)
  }

  /// The bookkeeping of one item.
  private static let overhead: Int = 256

  private let limit: Int
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

  init(limit: Int) { self.limit = max(0, limit) }

  var bytes: Int { state.withLockedValue { $0.bytes } }

  /// Returns the item from the cache, from a fetch in flight, or from `fetch`.
  /// - Parameter meanwhile: runs once the item is cached or requested, before any waiting.
  func item(_ key: Key, on group: any EventLoopGroup, fetch: @escaping Fetch, meanwhile: () -> Void = {}) async throws
    -> Item
  {
    let found: Found = state.withLockedValue { state in
      if let item = Self.use(key, in: &state) { return .item(item) }
      if let shared = state.flights[key] { return .flight(shared.flight, position: shared.position) }
      return .flight(start([(key, 0)], from: "", in: &state, on: group, fetch: fetch), position: 0)
    }
    meanwhile()
    switch found {
    case .item(let item): return item
    case .flight(let flight, let position):
      let item: Item = try await flight.value[position].get()
      state.withLockedValue { _ = Self.use(key, in: &$0) }
      return item
    }
  }

  /// Fetches the first run of absent items in one request. Read-ahead uses at most half of the cache, so that many readers
  /// do not evict each other's blocks before they are read. Requests to other stores do not count, because they may hang.
  /// - Returns: false if there is no capacity for the run.
  func readAhead(
    _ wanted: [(key: Key, cost: Int)], from store: String, on group: any EventLoopGroup, fetch: @escaping Fetch
  ) -> Bool {
    state.withLockedValue { state in
      func isAbsent(_ key: Key) -> Bool { state.residents[key] == nil && state.flights[key] == nil }
      let run: [(key: Key, cost: Int)] = Array(wanted.drop { !isAbsent($0.key) }.prefix { isAbsent($0.key) })
      guard !run.isEmpty else { return true }
      let cost: Int = run.reduce(0) { $0 + $1.cost }
      let requested: Int = state.requestedBytes[store] ?? 0
      guard state.aheadBytes + requested + cost <= limit / 2 else { return false }
      state.request(cost, from: store)
      _ = start(run, from: store, in: &state, on: group, fetch: fetch)
      return true
    }
  }

  private static func use(_ key: Key, in state: inout State) -> Item? {
    guard let resident = state.residents[key] else { return nil }
    state.aheadBytes -= resident.ahead
    state.keep(resident.item, at: key, ahead: 0)
    return resident.item
  }

  /// - Parameter run: the keys, each with what it added to `requestedBytes`.
  private func start(
    _ run: [(key: Key, cost: Int)], from store: String, in state: inout State, on group: any EventLoopGroup,
    fetch: @escaping Fetch
  ) -> Flight {
    let flight: Flight = Task(on: group.next()) {
      let results: [Result<Item, any Error>]
      do { results = try await fetch(run.map(\.key)) } catch { results = run.map { _ in .failure(error) } }
      self.state.withLockedValue { state in
        for wanted in run { state.request(-wanted.cost, from: store) }
        for (wanted, result) in zip(run, results) { self.land(result, at: wanted.key, ahead: wanted.cost, in: &state) }
      }
      return results
    }
    for (position, wanted) in run.enumerated() { state.flights[wanted.key] = (flight, position) }
    return flight
  }

  private func land(_ result: Result<Item, any Error>, at key: Key, ahead: Int, in state: inout State) {
    state.flights[key] = nil
    guard case .success(let item) = result, item.cost <= limit else { return }
    while state.bytes + item.cost > limit, let oldest = state.uses.popFirst() {
      guard let evicted = state.residents[oldest.key], evicted.lastUse == oldest.number else { continue }
      state.residents[oldest.key] = nil
      state.bytes -= evicted.item.cost
      state.aheadBytes -= evicted.ahead
    }
    state.keep(item, at: key, ahead: ahead)
    state.bytes += item.cost
    state.aheadBytes += ahead
  }
}
