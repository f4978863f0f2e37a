import Access
import Bytes
import EventLoops
import PulsarWire
import TestSupport
import Testing
import TopicLog
import Transactions

@testable import Backup
@testable import Broker
@testable import Catalog
@testable import Failover
@testable import Topics

private struct VisibleScan: LogScan {
  static let readsView = true
  var next: Position? = .earliest
  var through = Position.latest
  var found: [Position] = []

  mutating func add(_ entry: ScannedEntry) -> Bool {
    if entry.content == .visible { found.append(entry.position) }
    return true
  }
}

/// The first ledger has a message in every decided state, with their records. The second ends with an undecided one.
@Suite(.oneCore, .serialized) struct HistoryReaderTests {
  enum Reader: CaseIterable {
    case consumer, states, verify, backup, series, divergence, voidExport, refill, translation
  }

  private static let states: [(text: String, state: EntryState)] = [
    ("plain", .visible), ("committed", .visible), ("aborted", .aborted), ("void", .void), ("withdrawn", .withdrawn),
    ("later", .visible), ("undecided", .undecided),
  ]

  private func expected(of reader: Reader) -> [String] {
    switch reader {
    case .consumer, .verify, .backup, .series: ["plain", "committed", "later"]
    case .states: Self.states.map(\.text)
    case .divergence: ["plain", "committed", "withdrawn", "later"]
    case .voidExport: ["void"]
    case .refill: ["committed"]
    // A reader must not be placed after a message that may yet be committed.
    case .translation: ["plain", "committed", "later", "undecided"]
    }
  }

  /// Message `n` is in transaction `n`, if it is in any.
  private func fill(_ scene: TransactionScene) async throws -> [Position] {
    try await scene.region.policies.updateNamespace(.publicDefault) {
      $0.retentionPolicies = .init(retentionTimeInMinutes: -1, retentionSizeInMB: -1)
    }
    await scene.region.broker.policyUpdater.policiesChanged(.publicDefault)
    let (client, topic) = (try await scene.region.connect(), try await scene.loaded())
    try await client.producer(TransactionScene.topic, name: "p")
    var positions: [Position] = []
    for (number, (text, _)) in zip(UInt64(0)..., Self.states) {
      let (id, isPlain) = (TransactionScene.id(number), ["plain", "withdrawn", "later"].contains(text))
      if text == "later" { await topic.perform { $0.log.endLedger() } }
      if !isPlain {
        _ = try await scene.perform(.enrol(id, role: "", openedAtMs: 1, deadlineMs: .max, epoch: 0, isAtomic: true))
      }
      try await scene.send(client, text, number, in: isPlain ? 0 : number)
      _ = try await client.receipt()
      positions.append(await topic.perform { $0.log.lastConfirmed })
      if text == "committed" || text == "aborted" {
        _ = try await scene.mark(number, text == "aborted" ? .aborted : .committed)
      }
      if text == "void" { _ = try await scene.perform(.resolve(id, .void)) }
    }
    try await client.close()
    await topic.perform { [positions] topic in
      var properties: [String: Int64] = [:]
      WithdrawnMessages.write(
        after: positions[3], through: positions[4], epoch: 1, trimmedThrough: .earliest, into: &properties)
      topic.log.withdraw(WithdrawnMessages(properties: properties, trimmedThrough: .earliest))
    }
    try await topic.snapshots.save()
    return positions
  }

  private func read(_ reader: Reader, _ topic: Topic, _ all: [Position]) async throws -> [Position] {
    func pages(_ read: (Position) async throws -> [LogEntry]) async throws -> [Position] {
      var found: [LogEntry] = []
      while case let page = try await read(found.last?.position ?? .earliest), !page.isEmpty { found += page }
      return found.filter { !$0.isMarker }.map(\.position)
    }
    switch reader {
    case .consumer:
      return try await pages {
        Array(try await topic.log.visibleEntries(from: $0.successor, maxEntries: 99, maxBytes: .max))
      }
    case .states:
      return try await pages { last in
        let page = try await HistoryReader(of: topic).page(from: last.successor)
        #expect(page.entries.allSatisfy { topic.log.contains($0.position) })
        for entry in try page.parsed() {
          #expect(entry.state == all.firstIndex(of: entry.stored.position).map { Self.states[$0].state } ?? .record)
        }
        return Array(page.entries)
      }
    case .verify:
      return try await pages { try await VerifiedTopic(topic).entries(after: $0, maxEntries: 99, maxBytes: .max) }
    case .backup:
      var (run, found) = (CapturedRun(through: .earliest), [Position]())
      while run.through < all[6] {
        run = try await CapturedRun.read(topic, after: run.through, through: all[6], maxBytes: .max)
        found += run.entries.filter { !$0.isMarker }.map(\.position)
      }
      return found
    case .series: return try await LogScanner(of: topic, others: []).advance(VisibleScan(), until: .distantFuture).found
    case .divergence:
      var (next, found) = (Optional(Position.earliest), [Position]())
      while let last = next {
        let page = try await DivergentEntries(of: topic, from: "us").page(after: last)
        (next, found) = (page.next, found + page.entries.map(\.position))
      }
      return found
    case .voidExport:
      let query = VoidQuery(
        topic: topic.name, transactions: ["\(TransactionScene.id(3))"], step: .read(from: .earliest))
      return try await VoidScan(of: topic).page(query).entries.map(\.position)
    case .refill:
      let ids = TransactionRanges(Set((UInt64(1)...6).map(TransactionScene.id)))
      return try await TopicVerdicts(topic).examine(.outcomes(of: ids), after: .earliest).shown.map {
        all[Int($0.number)]
      }.sorted()
    case .translation:
      let local = OriginKey(region: topic.localCluster, incarnation: topic.incarnation)
      var found: [Position] = []
      while found.last != all[6], found.count < all.count {
        let place = ReadPosition(unread: [.init(local, found.last?.successor ?? .earliest)])
        found.append(try await IDTranslation(topic).position(of: place, hasPulsarPeer: false).position)
      }
      return found
    }
  }

  @Test(arguments: Reader.allCases) func everyReaderGetsEveryStateAlsoDuringATrim(reader: Reader) async throws {
    try await TransactionScene.with { scene in
      let (all, topic) = (try await fill(scene), try await scene.loaded())
      let whole = zip(all, Self.states).filter { expected(of: reader).contains($1.text) }.map(\.0)
      let rest = whole.filter { $0 >= all[5] }
      #expect(try await topic.inTask { try await read(reader, $0, all) } == whole)
      // Reads follow each other without a pause, so the trim falls into one.
      let reading = Task(on: topic.eventLoop) {
        while topic.log.contains(all[0]), !Task.isCancelled {
          do {
            let found = try await read(reader, topic, all)
            #expect(found.allSatisfy(whole.contains) && found.suffix(rest.count) == rest[...])
            #expect(reader != .backup || found == whole)
          } catch {
            #expect([.backup, .translation].contains(reader) && "\(error)".contains("trimmed"))
          }
        }
      }
      defer { reading.cancel() }
      try await topic.log.truncate()
      try #require(await topic.perform { !$0.log.contains(all[0]) })
      await reading.value
      #expect(try await topic.inTask { try await read(reader, $0, all) } == rest)
    }
  }
}
