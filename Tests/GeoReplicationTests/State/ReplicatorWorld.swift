import Statistics
import EventLoops
import GeoReplication
import Testing
import TopicLog

/// A log, a remote and the machine between them, with no I/O: what the tests and the random runs drive.
struct ReplicatorWorld {
  struct Entry {
    var position: Position
    var isLocal: Bool
    var storedAtMs: Int64
  }

  var now = NIODeadline.uptimeNanoseconds(1_000_000_000)
  var nowMs: Int64 = 1_000
  var log: [Entry] = []
  var state: ReplicatorState
  var cursor = Position.earliest
  var remote: [Position] = []
  var epoch: UInt64 = 0
  var isOpen = false
  /// Sent and not yet arrived: entry and what it follows.
  var wire: [(position: Position, previous: Position)] = []
  /// Acknowledged by the remote and not yet heard of.
  var receipts: [Position] = []
  var gaps: [ReplicationGap] = []

  init(configuration: ReplicatorState.Configuration = .init()) {
    state = ReplicatorState(
      markDelete: .earliest, epoch: 0, configuration: configuration, now: now, nowMs: nowMs)
  }

  var head: LagState.Head {
    let local = UInt64(log.filter(\.isLocal).count)
    return .init(position: log.last?.position ?? .earliest, localMessages: local, localBytes: local * 100)
  }

  mutating func append(local: Bool = true) {
    log.append(Entry(position: Position(ledgerID: 1, entryID: Int64(log.count)), isLocal: local, storedAtMs: nowMs))
  }

  mutating func perform(_ actions: [ReplicatorState.Action]) {
    for action in actions {
      switch action {
      case .openStream(let epoch): self.epoch = epoch
      case .closeStream: lose()
      case .markDelete(let position):
        #expect(position >= cursor || !remote.isEmpty)
        cursor = position
      case .rewind(let position): cursor = position
      case .read: read()
      case .retry, .reportGaps: break
      case .gap(let from, let through, let reason):
        gaps.append(ReplicationGap(from: from, through: through, recordedAtMs: 0, reason: reason))
      }
    }
  }

  mutating func open(owed: ReplicatorState.Owed = .backlog(.deleted)) {
    isOpen = true
    perform(
      state.opened(
        epoch: epoch, watermark: remote.last, firstAvailable: log.first?.position, head: head.position, owed: owed))
  }

  mutating func lose() {
    isOpen = false
    wire.removeAll()
    receipts.removeAll()
  }

  mutating func read(limit: Int = 10) {
    guard let index = log.firstIndex(where: { $0.position > state.lastRead }) else { return }
    guard state.nextRead(firstUnread: log[index].position, head: head.position) != nil else { return }
    for i in index..<min(index + limit, log.count) {
      let entry = log[i]
      let local = UInt64(log[...i].filter(\.isLocal).count)
      let facts = ReplicatorState.EntryFacts(
        position: entry.position, bytes: 100, messages: 1, storedAtMs: entry.storedAtMs, localMessages: local,
        localBytes: local * 100)
      if entry.isLocal {
        guard let previous = state.send(facts, now: now) else { break }
        wire.append((entry.position, previous))
      } else {
        if state.skip(facts) { perform([.markDelete(facts.position)]) }
      }
    }
    state.readEnded()
  }

  mutating func arrive() {
    guard isOpen, !wire.isEmpty else { return }
    let entry = wire.removeFirst()
    #expect(entry.previous == remote.last ?? .earliest, "the receiver would refuse it")
    remote.append(entry.position)
    receipts.append(entry.position)
  }

  mutating func hear() {
    guard isOpen, let last = receipts.last else { return }
    receipts.removeAll()
    perform(state.stored(through: last, epoch: epoch, now: now))
  }

  mutating func advance(_ milliseconds: Int64) {
    now = now + .milliseconds(milliseconds)
    nowMs += milliseconds
  }
}
