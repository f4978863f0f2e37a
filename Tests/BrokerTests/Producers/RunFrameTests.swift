import Bytes
import PulsarWire
import TestSupport
import Testing
import TopicLog

@testable import Topics

@Suite(.oneCore) struct RunFrameTests {
  private let localVersion = ByteBuffer(bytes: [0, 0, 0, 0, 0, 0, 0, 3])
  private let remoteVersion = ByteBuffer(bytes: [0, 0, 0, 0, 0, 0, 0, 5])

  private func stored(size: Int = 100, _ change: (inout MessageMetadata) -> Void = { _ in }) -> ByteBuffer {
    var (entry, metadata) = (ByteBuffer(), MessageMetadata(producerName: "p", sequenceID: 1, publishTimeMs: 2))
    change(&metadata)
    let payload = ByteBuffer(bytes: [UInt8](repeating: 7, count: size))
    let origin = metadata.replicatedFrom.map { _ in stamp(1) }
    BrokerEntryMetadataView(brokerTimestampMs: 9, origin: origin).encode(into: &entry)
    EntryEncoder.encode(metadata, payload: payload, into: &entry)
    entry.writeImmutableBuffer(payload)
    return entry
  }

  private func stamp(_ entry: Int) -> OriginStamp {
    var stamp = OriginStamp(
      region: "", incarnation: 0, ledgerID: 4, entryID: Int64(entry), previousLedgerID: 4,
      previousEntryID: Int64(entry - 1), storedAtMs: 1_800_000_000_000 + Int64(entry))
    stamp.hasChain = true
    return stamp
  }

  private func wire(_ entries: [(ByteBuffer, OriginStamp)], limit: Int = 1 << 20) throws -> ByteBuffer {
    var (builder, wire) = (RunFrameBuilder(producerID: 1, region: "us", runLimit: limit), ByteBuffer())
    for (entry, stamp) in entries {
      let isAdded = entry.withUnsafeReadableBytes { bytes in
        guard let summary = EntrySummary(bytes), let ordinary = OrdinaryEntry(bytes, summary),
          builder.continuesRun(stamp), builder.accepts(ordinary)
        else { return false }
        builder.append(ordinary, entryID: stamp.entryID, storedAtMs: stamp.storedAtMs)
        return true
      }
      if isAdded { continue }
      let hasSchema = try MessageMetadataView(EntryHeader.parse(entry).metadata).hasSchemaVersion
      if hasSchema { builder.map(schemaVersion: localVersion, to: remoteVersion) }
      let parts = try MetadataRewriter.rewrite(
        entry: entry, replicatedFrom: "us", schemaVersion: hasSchema ? remoteVersion : nil)
      if builder.append(parts, sequenceID: 1, messages: 1, isChunk: false, origin: stamp) { continue }
      wire.writeImmutableBuffer(builder.take())
      wire.writeImmutableBuffer(parts.payload)
    }
    wire.writeImmutableBuffer(builder.take())
    return wire
  }

  /// One run for each frame.
  private func receive(_ wire: ByteBuffer, limit: Int = 1 << 20) throws -> [PublishRun] {
    var (decoder, runs) = (PulsarFrameDecoder(maxMessageSize: limit), [PublishRun]())
    decoder.feed(wire)
    while let frame = try decoder.next(), case .send(let command) = frame.command, let payload = frame.payload {
      var run = PublishRun(producerID: 1, bytes: payload)
      run.append(command, entry: 0..<payload.readableBytes, maxMessageSize: limit)
      runs.append(run)
    }
    return runs
  }

  @Test func aReadIsOneFrameWithLittleOverhead() throws {
    let entries = (1...1000).map { (stored(), stamp($0)) }
    let size = try EntryHeader.parse(stored()).producerBytes.readableBytes
    #expect(try receive(wire(entries)).map(\.count) == [1000])
    #expect(try wire(entries).readableBytes / 1000 - size <= 8)
    #expect(try receive(wire(entries, limit: 0)).count == 1000)
  }

  @Test(arguments: 0..<20) func runsDeliverWhatSingleFramesDeliver(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    func rarely() -> Bool { random.next() % 9 == 0 }
    var next = stamp(0)
    let entries = (0..<120).map { _ in
      (next.previousLedgerID, next.previousEntryID) = (next.ledgerID, next.entryID)
      next.entryID += rarely() ? 300 : 1
      next.storedAtMs += Int64(random.next() % 2000) - 1000
      if rarely() { next.ledgerID += 1 }
      if rarely() { next.grantEpoch += 1 }
      next.missing = rarely() ? [MissingEntries(region: "ap", ledgerID: 4, entryID: 0)] : nil
      let entry = stored(size: Int(random.next() % (rarely() ? 16_000 : 300))) {
        if rarely() { $0.schemaVersion = localVersion }
        if rarely() { $0.replicateTo = ["eu"] }
        if rarely() { $0.txnLeastBits = 1 }
        if rarely() { $0.replicatedFrom = "us" }
      }
      return (entry, next)
    }
    func contents(_ runs: [PublishRun]) throws -> [[AnyHashable]] {
      try runs.flatMap { run in
        try run.sends.map { send in
          #expect(run.fault(of: send) == nil)
          let header = try EntryHeader.parse(run.bytes.subslice(send.body))
          return [try MessageMetadata(decoding: header.metadata), header.payload, run.origin(of: send)]
        }
      }
    }
    let runs = try receive(wire(entries, limit: 8000), limit: 8000)
    #expect(runs.count < 90)
    #expect(runs.flatMap { $0.sends.map($0.origin) } == entries.map(\.1))
    #expect(try contents(runs) == contents(receive(wire(entries, limit: 0))))
  }

  @Test func restoredEntriesShareFramesOnlyWithEachOther() throws {
    var stamps = (1...5).map { stamp($0) }
    for index in 0..<3 { stamps[index].isRestored = true }
    let runs = try receive(wire(stamps.map { (stored(), $0) }))
    #expect(runs.map(\.count) == [3, 2])
    #expect(runs.flatMap { $0.sends.map($0.origin) } == stamps)
    #expect(OriginStamp(stamps[0].proto).isRestored)
  }

  @Test(arguments: [true, false], [true, false])
  func aReplayLearnsNoSequenceIDsFromRestoredEntries(isRestored: Bool, isLocal: Bool) throws {
    var (front, origin) = (BrokerEntryMetadataView(brokerTimestampMs: 9), stamp(1))
    (origin.region, origin.incarnation, origin.isRestored) = ("us", 1, isRestored)
    if isLocal { front.isRestored = isRestored } else { front.origin = origin }
    var entry = ByteBuffer()
    front.encode(into: &entry)
    entry.writeImmutableBuffer(try EntryHeader.parse(stored()).producerBytes)
    var progress = TopicProgress(maximumProducers: 10)
    progress.judge.mirror.source = "us"
    progress.replay(
      LogEntry(position: Position(ledgerID: 1, entryID: 0), payload: entry, cumulativeLength: 0), deduplicates: true)
    let last: Int64 = progress.judge.deduplication.lastPersisted("p")
    let replicated: [Int64] = progress.judge.mirror.replicated.sequenceIDs(of: "p")
    #expect(last == (isRestored ? -1 : 1))
    #expect(replicated == (isRestored || isLocal ? [] : [1]))
  }

  @Test func aDamagedOrForeignEntryEndsItsRun() throws {
    var damaged = stored()
    damaged.setInteger(UInt8(8), at: damaged.writerIndex - 1)
    for bad in [damaged, stored { $0.replicatedFrom = "ap" }] {
      let run = try #require(try receive(wire([(stored(), stamp(1)), (bad, stamp(2)), (stored(), stamp(3))])).first)
      #expect(run.sends.map { run.fault(of: $0) == nil } == [true, false])
    }
  }

  @Test func onlyASingleEntryMayExceedTheSizeOfARun() {
    var command = SendCommand(producerID: 1, sequenceID: 1, origin: stamp(1))
    command.firstEntrySize = 300_000
    #expect(RunReader(command, payload: 0..<300_000) != nil)
    #expect(RunReader(command, payload: 0..<300_100) == nil)
  }

  @Test func anyChangedByteLeavesAChainOrAFault() throws {
    let intact = try wire((1...4).map { (stored(size: 5), stamp($0)) })
    for index in 0..<intact.readableBytes {
      for byte: UInt8 in [0, 1, 0x7f, 0xff] {
        var changed = intact
        changed.setInteger(byte, at: index)
        guard let run = (try? receive(changed))?.first else { continue }
        for index in 1..<run.count where run.fault(of: run.sends[index]) == nil {
          let step = run.step(at: index)
          #expect(step.previous == run.step(at: index - 1).position && step.position > step.previous)
        }
      }
    }
  }

  @Test func theTemplateWritesTheSameMetadata() throws {
    var origin = stamp(8)
    (origin.region, origin.incarnation, origin.grantEpoch) = ("us", .max, 3)
    origin.isRestored = true
    let expected = BrokerEntryMetadataView(
      brokerTimestampMs: 5, index: 70, localMessages: 2, localBytes: 300, origin: origin)
    var entry = ByteBuffer()
    RunHeaderTemplate(after: expected, origin: origin).encode(
      index: 70, entryID: 8, previousEntryID: 7, storedAtMs: origin.storedAtMs, into: &entry)
    entry.writeImmutableBuffer(try EntryHeader.parse(stored()).producerBytes)
    #expect(try EntryHeader.parse(entry).brokerEntryMetadata == expected)
  }
}
