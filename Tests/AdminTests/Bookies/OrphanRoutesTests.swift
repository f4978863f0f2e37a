import Bytes
import Catalog
import EventLoops
import Foundation
import MetadataStore
import PulsarWire
import Schemas
import Telemetry
import TestSupport
import Testing
import TopicLog

@testable import Admin
@testable import Ledgers

@Suite("Ledgers that no topic names", .oneCore)
struct OrphanRoutesTests {
  private struct Orphan: Decodable {
    var ledgerId: Int64
    var topic: String?
    var entries: Int64
    var producer: String?
    var hasMetadata: Bool
  }

  private struct Orphans: Decodable { var ledgers: [Orphan] }

  private struct Adopted: Decodable {
    struct Ledger: Decodable, Equatable {
      var ledgerId: Int64
      var entries: Int64
      var length: Int64
    }

    var ledgers: [Ledger]
  }

  private static let topic = "persistent://demo/orders/created"
  private static let log = "demo/orders/persistent/created"

  /// The entry of one message, as a broker stores it.
  private static func entry(
    _ index: Int64, names topic: String? = nil, in transaction: UInt64? = nil, from region: String? = nil,
    schema: Int64? = nil
  ) throws
    -> ByteBuffer
  {
    var entry = ByteBuffer()
    var broker = BrokerEntryMetadataView(brokerTimestampMs: 1_000 + index, index: index, topic: topic)
    broker.transaction = transaction.map { TransactionID(coordinator: 0, number: $0) }
    broker.origin = region.map { OriginStamp(region: $0, incarnation: 1, ledgerID: 4, entryID: index) }
    broker.encode(into: &entry)
    var metadata = ProtoMessageMetadata()
    (metadata.producerName, metadata.sequenceID, metadata.publishTime) = ("shop", UInt64(index), 1)
    if let schema { metadata.schemaVersion = Data(SchemaRecord.bytes(of: schema)) }
    let encoded: [UInt8] = try metadata.serializedBytes()
    entry.writeInteger(UInt32(encoded.count))
    entry.writeBytes(encoded)
    entry.writeString("m\(index)")
    return entry
  }

  /// A ledger of which bookies have entries, and metadata know nothing.
  private static func lost(_ entries: [ByteBuffer], _ api: BookieAdminFixture) async throws -> LedgerID {
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    let ledger = try await api.ledgers.createLedger(LedgerOptions(), on: loop)
    for entry in entries {
      _ = try await loop.flatSubmit {
        let promise = loop.makePromise(of: EntryID.self)
        ledger.append(entry, ByteBuffer()) { promise.completeWith($0.mapError { $0 as any Error }) }
        return promise.futureResult
      }.get()
    }
    _ = try await ledger.close()
    try await api.metadata.delete("/ledgers/\(ledger.id)")
    return ledger.id
  }

  private static func orphans(_ api: BookieAdminFixture) async throws -> [Orphan] {
    try JSONDecoder().decode(Orphans.self, from: Data(try await api.get("/api/v1/ledger/orphaned").utf8)).ledgers
  }

  @Test("are shown, and given back to their topic: each message once, in order, and kept by a subscription")
  func adoption() async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      let first = try await Self.lost(
        [Self.entry(0, names: Self.topic), Self.entry(1), Self.entry(2), Self.entry(3)], api)
      // The last two were not confirmed, and sent again.
      let second = try await Self.lost([Self.entry(2, names: Self.topic), Self.entry(3), Self.entry(4)], api)
      let other = try await Self.lost([ByteBuffer(string: "no message")], api)
      let found = try await Self.orphans(api)
      #expect(found.map(\.ledgerId) == [first, second, other] && found.allSatisfy { !$0.hasMetadata })
      #expect(found.map(\.topic) == [Self.topic, Self.topic, nil] && found.map(\.entries) == [4, 3, 1])
      #expect(found.map(\.producer) == ["shop", "shop", nil])

      let adopt = "/api/v1/ledger/adopt?topic=\(Self.topic)"
      #expect(try await api.call("PUT", adopt).status == 404)
      try await api.metadata.put("/admin/namespaces/demo/orders", Array("{}".utf8))
      #expect(try await api.call("PUT", adopt, "{\"ledgers\":[\(other)]}").status == 409)
      #expect(try await api.call("PUT", adopt, "{\"ledgers\":[999]}").status == 404)
      let planned = try await api.call("PUT", adopt + "&dry_run=true")
      #expect(planned.status == 200)
      #expect(try await Self.orphans(api).count == 3)
      #expect(try await api.metadata.keys(prefix: "/topics/").isEmpty)
      let done = try await api.call("PUT", adopt)
      let ledgers = try JSONDecoder().decode(Adopted.self, from: Data(done.text.utf8)).ledgers
      #expect(ledgers.map(\.ledgerId) == [first, second] && ledgers.map(\.entries) == [2, 3])
      #expect(try JSONDecoder().decode(Adopted.self, from: Data(planned.text.utf8)).ledgers == ledgers)
      #expect(try await Self.orphans(api).map(\.ledgerId) == [other])
      #expect(try await api.call("PUT", adopt).status == 409)

      let log = try await TopicLog.open(
        name: Self.log, ledgers: api.ledgers, metadata: api.metadata, cache: EntryCacheBudget(limit: 0),
        on: MultiThreadedEventLoopGroup.singleton.next(),
        logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
      try await log.trim()
      let entries = try await log.eventLoop.flatSubmit {
        let promise = log.eventLoop.makePromise(of: LogEntries.self)
        log.read(from: .earliest, maxEntries: 100, maxBytes: .max) {
          promise.completeWith($0.mapError { $0 as any Error })
        }
        return promise.futureResult
      }.get()
      var texts = entries.compactMap { try? String(buffer: EntryHeader.parse($0.payload).payload) }
      if texts.count < 5, let last = entries.last {
        // A read may end with a ledger.
        texts += try await log.eventLoop.flatSubmit {
          let promise = log.eventLoop.makePromise(of: LogEntries.self)
          log.read(from: log.position(after: last.position), maxEntries: 100, maxBytes: .max) {
            promise.completeWith($0.mapError { $0 as any Error })
          }
          return promise.futureResult
        }.get().compactMap { try? String(buffer: EntryHeader.parse($0.payload).payload) }
      }
      #expect(texts == ["m0", "m1", "m2", "m3", "m4"])
      #expect(try await log.eventLoop.submit { log.cursors["adopted"]?.backlogEntries }.get() == 5)
      try await log.close()
    }
  }

  @Test(
    "of a copy that has replaced the listed one are refused, and so are two copies at once",
    arguments: ["eu", nil])
  func replacedCopy(origin: String?) async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      try await api.metadata.put("/admin/namespaces/demo/orders", Array("{}".utf8))
      let entries = try (0..<4).map { try Self.entry($0, names: Self.topic, from: origin) }
      let old = try await Self.lost(Array(entries[..<2]), api)
      _ = try await Self.lost([Self.restamped(entries[0], isRestored: origin == nil), entries[1]], api)
      _ = try await Self.lost(Array(entries[2...]), api)
      let adopt = "/api/v1/ledger/adopt?topic=\(Self.topic)"
      let both = try await api.call("PUT", adopt)
      #expect(both.status == 409 && both.text.contains("--ledgers"))
      #expect(try await api.call("PUT", adopt + "&subscription=old", "{\"ledgers\":[\(old)]}").status == 200)
      let replaced = try await api.call("PUT", adopt)
      #expect(replaced.status == 409 && replaced.text.contains("--replace"))
      #expect(try await TopicLog.ledgers(of: Self.log, in: api.metadata)?.log == [old])
      let elsewhere = "/api/v1/ledger/adopt?topic=\(Self.topic)-saved&of=\(Self.topic)"
      #expect(try await api.call("PUT", elsewhere).status == 200)
    }
  }

  @Test("warn of entries that a region resends during the adoption", arguments: [false, true])
  func resentMeanwhile(isResent: Bool) async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      let entries = try (0..<2).map { try Self.entry($0, names: Self.topic, from: "eu") }
      let ledger = try await Self.lost(entries, api)
      try await Self.listOffloaded(ledger + 1, api)
      #expect(try await Self.orphans(api).map(\.ledgerId) == [ledger])
      let late = try isResent ? Self.restamped(entries[1]) : Self.entry(2, from: "eu")
      let adoption = OrphanAdoption(
        search: OrphanSearch(operations: LedgerOperator(client: api.ledgers)), topic: try TopicName(Self.topic),
        subscription: "adopted", isDryRun: false, allowsLoss: false,
        offloaded: { [metadata = api.metadata] position in
          if position == Position(ledgerID: ledger + 2, entryID: 0) {
            return LogEntry(position: position, payload: late, cumulativeLength: 0)
          }
          // The topic rolls over while its empty ledger is compared.
          if try await !TopicLog.hasCursor("next", of: Self.log, in: metadata) {
            let next = TopicLog.AdoptedLedger(ledgerID: ledger + 2, entries: 1, size: 1, createdAtMs: 1)
            try await TopicLog.adopt([next], into: Self.log, keptBy: "next", in: metadata)
          }
          return nil
        })
      let outcome = try await adoption.run(of: TopicName(Self.topic), only: nil)
      #expect(outcome.ledgers.map(\.entries) == [2])
      #expect(outcome.warnings.contains { $0.contains("stored twice") } == isResent)
    }
  }

  /// The same entry, stored at another time.
  private static func restamped(_ entry: ByteBuffer, isRestored: Bool = false) throws -> ByteBuffer {
    let header = try EntryHeader.parse(entry)
    var (copy, broker) = (ByteBuffer(), try #require(header.brokerEntryMetadata))
    (broker.brokerTimestampMs, broker.isRestored) = (9_000, isRestored)
    broker.encode(into: &copy)
    copy.writeImmutableBuffer(header.producerBytes)
    return copy
  }

  @Test("of an earlier life of the region are given back, though their numbers are higher than its own")
  func numbersOfAnEarlierLife() async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      try await api.metadata.put("/admin/namespaces/demo/orders", Array("{}".utf8))
      let newer = try await Self.lost([Self.entry(0), Self.entry(1)], api)
      let highest = try await LedgerNumbers.highest(in: api.metadata)
      try await api.metadata.raiseSequence("ledger-id", to: highest)
      let ledger = try await Self.lost([Self.entry(0, names: Self.topic)], api)
      let adopt = "/api/v1/ledger/adopt?topic="
      #expect(try await api.call("PUT", adopt + Self.topic, "{\"ledgers\":[\(newer)]}").status == 200)
      let refused = try await api.call("PUT", adopt + Self.topic + "&subscription=more")
      #expect(refused.status == 409 && refused.text.contains("--of"))
      #expect(try await LedgerNumbers.highest(in: api.metadata) == highest)
      let restored = "persistent://demo/orders/restored&of=\(Self.topic)"
      #expect(try await api.call("PUT", adopt + restored).status == 200)
      #expect(try await LedgerNumbers.highest(in: api.metadata) > ledger)
      #expect(try await Self.orphans(api).isEmpty)
    }
  }

  @Test("are refused while an unreadable ledger may have the commit of their transaction")
  func unknownOutcome() async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      try await api.metadata.put("/admin/namespaces/demo/orders", Array("{}".utf8))
      let ledger = try await Self.lost([Self.entry(0, names: Self.topic, in: 7)], api)
      try await OrphanedLedgers.tell(
        [.init(ledgerID: ledger + 1, lastEntry: 0, key: [])], of: "stopped-bookie", to: api.metadata)
      let adopt = "/api/v1/ledger/adopt?topic=\(Self.topic)"
      let refused = try await api.call("PUT", adopt)
      #expect(refused.status == 409 && refused.text.contains("0:7") && refused.text.contains("--allow-loss"))
      for root in ["/topics/", "/adoption-verdicts/"] { #expect(try await api.metadata.keys(prefix: root).isEmpty) }
      let done = try await api.call("PUT", adopt + "&allow_loss=true")
      #expect(done.status == 200 && done.text.contains("0:7"))
      #expect(try await api.metadata.keys(prefix: "/adoption-verdicts/") == ["/adoption-verdicts/0-7"])
    }
  }

  @Test("are refused where the number of their schema stands for another one")
  func reusedSchemaVersion() async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      try await api.metadata.put("/admin/namespaces/demo/orders", Array("{}".utf8))
      let other: String = "persistent://demo/orders/other"
      for name in [Self.topic, other] {
        let record: SchemaRecord = try await SchemaRegistry(metadata: api.metadata).register(
          TopicName(name), SchemaDefinition(type: .string, data: []), from: .upload, strategy: .full,
          allowsAutoUpdate: true)
        #expect(record.version == 0)
      }
      _ = try await Self.lost([Self.entry(0, names: Self.topic, schema: 0)], api)
      let adopt: String = "/api/v1/ledger/adopt?of=\(Self.topic)&topic="
      for name in [Self.topic, other] {
        let refused = try await api.call("PUT", adopt + name)
        #expect(refused.status == 409 && refused.text.contains("schema version 0"))
      }
      let done = try await api.call("PUT", adopt + "persistent://demo/orders/new")
      #expect(done.status == 200 && done.text.contains("uses schema version 0"))
    }
  }

  @Test("of partitions are refused until the partitioned topic has all of them")
  func partitions() async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      try await api.metadata.put("/admin/namespaces/demo/orders", Array("{}".utf8))
      for index in [0, 2] { _ = try await Self.lost([Self.entry(0, names: "\(Self.topic)-partition-\(index)")], api) }
      let adopt: String = "/api/v1/ledger/adopt?topic=\(Self.topic)"
      let (record, details) = ("/admin/partitioned-topics/\(Self.log)", "/api/v1/autorecovery/details")
      let whole = try await api.call("PUT", adopt)
      #expect(whole.status == 409 && whole.text.contains("from 0 to 2") && whole.text.contains("create-partitioned"))
      #expect(try await api.get(details).filter { $0 != " " }.contains("\"orphanedLedgers\":2"))

      try await api.metadata.put(record, Array("{\"partitions\":2}".utf8))
      let few = try await api.call("PUT", adopt + "-partition-0")
      #expect(few.status == 409 && few.text.contains("update-partitioned") && few.text.contains("--partitions 3"))

      try await api.metadata.put(record, Array("{\"partitions\":3}".utf8))
      #expect(try await api.call("PUT", adopt + "&of=\(Self.topic)-partition-0").status == 409)
      for index in [0, 2] { #expect(try await api.call("PUT", adopt + "-partition-\(index)").status == 200) }
      #expect(try await api.get(details).filter { $0 != " " }.contains("\"orphanedLedgers\":0"))
    }
  }

  @Test("cause a warning if they follow newer messages")
  func afterNewerMessages() async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      try await api.metadata.put("/admin/namespaces/demo/orders", Array("{}".utf8))
      for (index, warns) in [(Int64(5), false), (0, true), (1, false)] {
        _ = try await Self.lost([Self.entry(index, names: Self.topic)], api)
        let done = try await api.call("PUT", "/api/v1/ledger/adopt?topic=\(Self.topic)&subscription=s\(index)")
        #expect(done.status == 200 && done.text.contains("after newer ones") == warns)
      }
    }
  }

  @Test("need consent if messages are missing between them, or warn if they are listed", arguments: [false, true])
  func missingMessages(areListed: Bool) async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      try await api.metadata.put("/admin/namespaces/demo/orders", Array("{}".utf8))
      var ids: [LedgerID] = []
      // The second ledger repeats two entries of the first.
      for indices: Range<Int64> in [5..<9, 7..<10, 12..<13] {
        ids.append(try await Self.lost(indices.map { try Self.entry($0, names: Self.topic) }, api))
      }
      let adopt: String = "/api/v1/ledger/adopt?topic=\(Self.topic)"
      let gap: String = "2 messages are missing between ledgers \(ids[1]) and \(ids[2])"
      for query in ["", "&dry_run=true", "-saved&of=\(Self.topic)"] {
        let refused = try await api.call("PUT", adopt + query)
        #expect(refused.status == 409 && refused.text.contains(gap))
      }
      #expect(try await api.metadata.keys(prefix: "/topics/").isEmpty)
      let done =
        areListed
        ? try await api.call("PUT", adopt, "{\"ledgers\":\(ids)}")
        : try await api.call("PUT", adopt + "&allow_loss=true")
      #expect(done.status == 200 && done.text.contains(gap))
    }
  }

  private struct Warnings: Decodable { var warnings: [String] }

  @Test("that are listed are compared with those of their own topic", arguments: ["", "-saved"])
  func selection(suffix: String) async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      try await api.metadata.put("/admin/namespaces/demo/orders", Array("{}".utf8))
      var ids: [LedgerID] = []
      for indices: Range<Int64> in [0..<2, 2..<4, 7..<8, 8..<9] {
        ids.append(try await Self.lost(indices.map { try Self.entry($0, names: Self.topic) }, api))
      }
      let foreign = try await Self.lost((0..<20).map { try Self.entry($0, names: Self.topic + "-other") }, api)
      let later = try await Self.lost([Self.entry(10, names: Self.topic)], api)
      func warnings(_ selected: [LedgerID]) async throws -> [String] {
        let adopt: String = "/api/v1/ledger/adopt?dry_run=true&topic=\(Self.topic)\(suffix)"
        let done = try await api.call("PUT", adopt, "{\"ledgers\":\(selected)}")
        return try JSONDecoder().decode(Warnings.self, from: Data(done.text.utf8)).warnings.map {
          $0.components(separatedBy: " of \(Self.topic). ")[0]
        }
      }
      func omits(_ omitted: ArraySlice<LedgerID>) -> String {
        "these earlier ledgers of \(Self.topic) are left out, and remain orphaned: "
          + omitted.map { "\($0)" }.joined(separator: ", ")
      }
      #expect(try await warnings([ids[0], ids[1], foreign]) == [])
      #expect(try await warnings([ids[1]]) == [omits(ids[..<1])])
      let gap: String = "3 messages are missing between ledgers \(ids[1]) and \(ids[2])"
      #expect(try await warnings([ids[0], ids[3]]) == [omits(ids[1...2]), gap])
      let hidden: String = "1 message is missing between ledgers \(ids[3]) and \(later)"
      #expect(try await warnings([ids[3], foreign, later]) == [omits(ids[...2]), hidden])
    }
  }

  /// The warnings of a dry run in a broker whose tiered storage is empty.
  private static func warnings(_ api: BookieAdminFixture, tiered: PersistencePolicies?) async throws -> [String] {
    _ = try await orphans(api)
    let search = OrphanSearch(operations: LedgerOperator(client: api.ledgers), archive: try await ArchiveSearch(nil))
    return try await OrphanAdoption(
      search: search, topic: TopicName(topic), subscription: "adopted", isDryRun: true, allowsLoss: false,
      offloaded: { _ in nil }, tieredPolicies: { _ in tiered }
    ).run(of: TopicName(topic), only: nil).warnings
  }

  @Test("warn of a missing start, unless only trimming can explain it", arguments: [false, true], [false, true])
  func missingStart(hasTrimmed: Bool, isTiered: Bool) async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      try await api.metadata.put("/admin/namespaces/demo/orders", Array("{}".utf8))
      let ledger = try await Self.lost([Self.entry(4, names: Self.topic)], api)
      if hasTrimmed {
        try await Self.listOffloaded(ledger - 1, api)
        try await TopicLog.correct(Self.log, dropping: [ledger - 1], moving: [], in: api.metadata)
      }
      let warnings = try await Self.warnings(
        api, tiered: isTiered ? PersistencePolicies(ensemble: 1, writeQuorum: 1, ackQuorum: 1) : nil)
      let start: String = "4 messages of \(Self.topic) were not found before ledger \(ledger),"
      #expect(warnings.map { $0.hasPrefix(start) } == (hasTrimmed && !isTiered ? [] : [true]))
    }
  }

  @Test("warn of a missing start although newer messages precede them")
  func missingStartAfterNewerMessages() async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      try await api.metadata.put("/admin/namespaces/demo/orders", Array("{}".utf8))
      _ = try await Self.lost([Self.restamped(Self.entry(0, names: Self.topic))], api)
      #expect(try await api.call("PUT", "/api/v1/ledger/adopt?topic=\(Self.topic)&subscription=newer").status == 200)
      let ledger = try await Self.lost([Self.entry(1, names: Self.topic)], api)
      let start: String = "1 message of \(Self.topic) was not found before ledger \(ledger),"
      #expect(try await Self.warnings(api, tiered: nil).first?.hasPrefix(start) == true)
    }
  }

  @Test("cannot vouch for the end of a tiered topic unless all bookies have its newest ledger")
  func uncheckedEnd() async throws {
    let topic = try TopicName(Self.topic)
    let archive = try await ArchiveSearch(nil)
    let striped = PersistencePolicies(ensemble: 3, writeQuorum: 2, ackQuorum: 2)
    func found(_ id: LedgerID, entries: Int64, bookies count: Int) -> OrphanSearch.Found {
      let bookies: [String] = (0..<count).map { "bookie-\($0)" }
      return OrphanSearch.Found(
        report: OrphanReport(ledgerId: id, topic: Self.topic, entries: entries, bookies: bookies, hasMetadata: false),
        orphan: count == 0 ? nil : OrphanedLedger(ledgerID: id, bookies: bookies, lastEntry: entries - 1, key: []))
    }
    let (whole, offloaded) = (found(7, entries: 9, bookies: 3), found(8, entries: 9, bookies: 0))
    let cases: [(all: [OrphanSearch.Found], place: String?)] = [
      ([], "the ledgers that it lists"), ([whole], nil), ([whole, offloaded], "ledger 8"),
      ([offloaded, found(9, entries: 1, bookies: 2)], nil), ([found(9, entries: 2, bookies: 2)], "ledger 9"),
    ]
    for (all, place) in cases {
      let warnings = AdoptionTiering(archive: archive, policies: { _ in striped }).endWarnings(of: topic, among: all)
      #expect(warnings.map { $0.contains("messages after \(place ?? ""),") } == (place == nil ? [] : [true]))
      #expect(AdoptionTiering(archive: archive, policies: { _ in nil }).endWarnings(of: topic, among: all) == [])
    }
  }

  @Test("replace the leading ledgers that the bookies have deleted, while a hole needs consent")
  func trimmedSinceTheBackup() async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      try await api.metadata.put("/admin/namespaces/demo/orders", Array("{}".utf8))
      let loop = MultiThreadedEventLoopGroup.singleton.next()
      var ids: [LedgerID] = []
      for hasEntry in [false, true, false] {
        let ledger = try await api.ledgers.createLedger(LedgerOptions(), on: loop)
        let entry: ByteBuffer = try Self.entry(0)
        if hasEntry {
          _ = try await loop.flatSubmit {
            let promise = loop.makePromise(of: EntryID.self)
            ledger.append(entry, ByteBuffer()) { promise.completeWith($0.mapError { $0 as any Error }) }
            return promise.futureResult
          }.get()
        }
        _ = try await ledger.close()
        ids.append(ledger.id)
      }
      let listed = ids.map { TopicLog.AdoptedLedger(ledgerID: $0, entries: 1, size: 1, createdAtMs: 1) }
      var search = OrphanSearch(operations: LedgerOperator(client: api.ledgers))
      search.archive = try await ArchiveSearch(nil)
      let name = try TopicName(Self.topic)
      let adoption = OrphanAdoption(
        search: search, topic: name, subscription: "adopted", isDryRun: false, allowsLoss: false,
        offloaded: { _ in nil })
      try await TopicLog.adopt(Array(listed.prefix(2)), into: Self.log, keptBy: "work", in: api.metadata)
      // A repair after the backup may have moved the ledger to a bookie that is down.
      try await api.metadata.put("/bookies/cookies/down", Array("{}".utf8))
      await #expect(throws: AdminFailure.self) { try await adoption.run(of: name, only: nil) }
      try await api.metadata.delete("/bookies/cookies/down", expected: .any)
      #expect(try await adoption.run(of: name, only: nil).droppedLedgers == [ids[0]])
      await #expect(throws: LedgerError.self) { try await LedgerOperator(client: api.ledgers).show(ids[0]) }
      #expect(try await DeletedLedgers.among(ids, in: api.metadata).isEmpty)
      let stored = try await StoredLog.read(name: Self.log, metadata: api.metadata)
      #expect(stored?.trimmedThrough == Position(ledgerID: ids[0], entryID: 0))
      #expect(stored?.cursors["work"]?.next == Position(ledgerID: ids[1], entryID: 0))

      try await TopicLog.adopt([listed[2]], into: Self.log, keptBy: "more", in: api.metadata)
      await #expect(throws: AdminFailure.self) { try await adoption.run(of: name, only: nil) }
      #expect(try await TopicLog.ledgers(of: Self.log, in: api.metadata)?.log == [ids[1], ids[2]])
    }
  }

  /// Gives the topic a ledger that the bookies' metadata do not have, as after an offload.
  private static func listOffloaded(_ id: LedgerID, _ api: BookieAdminFixture) async throws {
    try await api.metadata.put("/admin/namespaces/demo/orders", Array("{}".utf8))
    let ledger = TopicLog.AdoptedLedger(ledgerID: id, entries: 1, size: 1, createdAtMs: 1)
    try await TopicLog.adopt([ledger], into: log, keptBy: "work", in: api.metadata)
  }

  private static func prepared(_ api: BookieAdminFixture, offloaded payload: ByteBuffer) throws -> OrphanAdoption {
    OrphanAdoption(
      search: OrphanSearch(operations: LedgerOperator(client: api.ledgers)), topic: try TopicName(topic),
      subscription: "adopted", isDryRun: false, allowsLoss: false,
      offloaded: { $0.entryID == 0 ? LogEntry(position: $0, payload: payload, cumulativeLength: 0) : nil })
  }

  @Test("lose the entries that another region has resent into a ledger that is offloaded by now")
  func resentAndOffloaded() async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      let entries: [ByteBuffer] = try (0..<4).map { try Self.entry(Int64($0), names: Self.topic, from: "eu") }
      let ledger = try await Self.lost(entries, api)
      try await Self.listOffloaded(ledger + 1, api)
      #expect(try await Self.orphans(api).map(\.ledgerId) == [ledger])
      // A resent entry is stored at another time.
      var resent = ByteBuffer()
      var front = BrokerEntryMetadataView(brokerTimestampMs: 9_000, index: 0, topic: nil)
      front.origin = OriginStamp(region: "eu", incarnation: 1, ledgerID: 4, entryID: 2)
      front.encode(into: &resent)
      resent.writeImmutableBuffer(try EntryHeader.parse(entries[2]).producerBytes)
      let outcome = try await Self.prepared(api, offloaded: resent).run(of: TopicName(Self.topic), only: nil)
      #expect(outcome.ledgers.map(\.entries) == [2])
    }
  }

  /// Tiered storage with one copy, which it serves from memory.
  private struct OneCopy: LedgerArchives, LedgerArchive {
    let store = "test"
    let copy: ArchivedLedger
    let entries: LedgerEntries

    func destination(of topic: String) -> any LedgerArchive { self }
    func archive(holding ledger: ArchivedLedger) -> any LedgerArchive { self }
    func upload(_ ledger: ArchivedLedger, from source: @escaping @Sendable (Int64) async throws -> LedgerEntries) {}
    func delete(_ ledger: ArchivedLedger) {}

    func list() -> ArchiveListing {
      var listing = ArchiveListing()
      listing.copies = [copy]
      return listing
    }

    func read(_ ledger: ArchivedLedger, from first: Int64, maxEntries: Int, maxBytes: Int) -> LedgerEntries {
      entries.part(Int(first)..<min(entries.count, Int(first) + maxEntries))
    }
  }

  @Test("warn of resent entries that they cannot lose", arguments: [false, true])
  func resentAndKept(isCopy: Bool) async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      let entries = try ["eu", "eu", nil, "eu"].enumerated().map {
        try Self.entry(Int64($0), names: Self.topic, from: $1)
      }
      let ledger = try await Self.lost(entries, api)
      try await Self.listOffloaded(ledger + 1, api)
      #expect(try await Self.orphans(api).map(\.ledgerId) == [ledger])
      var search = OrphanSearch(operations: LedgerOperator(client: api.ledgers))
      if isCopy {
        let orphan = try #require(try await search.operations.orphanedLedgers().first)
        try await search.operations.adopt(orphan, through: 3, length: 1, createdMs: 1, owner: Self.log)
        let stored = try await search.operations.read(ledger, from: 0, through: 3)
        try await api.ledgers.deleteLedger(ledger)
        let copy = ArchivedLedger(topic: Self.log, ledgerID: ledger, entries: 4, size: 1, token: 1, store: "test")
        search.archive = try await ArchiveSearch(OneCopy(copy: copy, entries: stored))
      }
      let (local, resent) = try (Self.entry(9), Self.restamped(entries[1]))
      let outcome = try await OrphanAdoption(
        search: search, topic: TopicName(Self.topic), subscription: "adopted", isDryRun: false, allowsLoss: false,
        offloaded: {
          $0.entryID > 100
            ? nil : LogEntry(position: $0, payload: $0.entryID == 100 ? resent : local, cumulativeLength: 0)
        }
      ).run(of: TopicName(Self.topic), only: nil)
      #expect(outcome.ledgers.map(\.entries) == [isCopy ? 4 : 3])
      #expect(outcome.warnings.count == (isCopy ? 3 : 2))
      #expect(outcome.warnings[0].contains("resent \(isCopy ? 2 : 1) of these"))
      #expect(outcome.warnings[1].contains("skip the recovered ones"))
    }
  }

  @Test("regain their end from a longer copy, unless other regions have resent all of it", arguments: [1, 2, 3])
  func cutAndResent(firstResent: Int64) async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      let entries = try (0..<3).map { try Self.entry($0, names: Self.topic, from: "eu") }
      let ledger = try await Self.lost(entries, api)
      #expect(try await Self.orphans(api).map(\.ledgerId) == [ledger])
      var search = OrphanSearch(operations: LedgerOperator(client: api.ledgers))
      let orphan = try #require(try await search.operations.orphanedLedgers().first)
      try await search.operations.adopt(orphan, through: 2, length: 1, createdMs: 1, owner: Self.log)
      let copy = ArchivedLedger(topic: Self.log, ledgerID: ledger, entries: 3, size: 1, token: 1, store: "test")
      let stored = try await search.operations.read(ledger, from: 0, through: 2)
      search.archive = try await ArchiveSearch(OneCopy(copy: copy, entries: stored))
      let listed = [ledger, ledger + 1].map {
        TopicLog.AdoptedLedger(ledgerID: $0, entries: 1, size: 1, createdAtMs: 1)
      }
      try await TopicLog.adopt(listed, into: Self.log, keptBy: "work", in: api.metadata)

      let next = try Self.entry(firstResent, from: "eu")
      let repair = try await ChainRepair(of: TopicName(Self.topic), search, fences: true) {
        $0.entryID == 0 ? LogEntry(position: $0, payload: next, cumulativeLength: 0) : nil
      }
      #expect(repair.moved == (firstResent == 1 ? [] : [copy]))
      #expect(repair.warnings.map { $0.contains("resent 1 of these") } == (firstResent == 2 ? [true] : []))
    }
  }

  @Test("of an earlier life of the region are not put after newer messages that are offloaded")
  func earlierLifeAndOffloaded() async throws {
    try await BookieAdminFixture.run(bookies: 3) { api in
      try await Self.listOffloaded(try await Self.lost([Self.entry(0)], api), api)
      try await api.metadata.raiseSequence("ledger-id", to: try await LedgerNumbers.highest(in: api.metadata))
      let ledger = try await Self.lost([Self.entry(0, names: Self.topic)], api)
      #expect(try await Self.orphans(api).contains { $0.ledgerId == ledger })
      let adoption = try Self.prepared(api, offloaded: Self.entry(0))
      await #expect(throws: AdminFailure.self) { try await adoption.run(of: TopicName(Self.topic), only: [ledger]) }
    }
  }
}
