import Bytes
import EventLoops
import PulsarWire

/// The SENDs of one producer that came in a row in one buffer, on their way from a session to a topic.
///
/// A run is split only when a message is rejected, when the ack quorum confirms only a part of it, or when the ledger
/// fails.
package struct PublishRun: Sendable {
  /// What the session found wrong with an entry before it looked further.
  enum Fault: Hashable, Sendable {
    case checksum(String)
    case malformed(String)
    case tooLarge(Int)
  }

  package enum Neighbors: Sendable {
    case nobody, producersOfItsNamespace
    /// Consumers, or the producers of other namespaces.
    case others
  }

  /// One SEND. Numbers only: what needs a reference is with the run.
  struct Send: Sendable {
    let sequenceID: UInt64
    let highestSequenceID: UInt64
    fileprivate(set) var isChunk: Bool
    let isMarker: Bool
    /// Here it fills padding. Above 128 bytes, each copy of a `Send` would call `memcpy`.
    fileprivate var transaction: UInt32 = .max
    /// The producer's bytes: checksum, metadata, payload.
    fileprivate(set) var body: Range<Int>
    /// Their CRC32C, where it saves reading them again.
    fileprivate(set) var checksum: UInt32?
    /// Messages in the entry, by its own count: what the SEND around it says concerns nobody else.
    fileprivate(set) var messages = 1
    /// The count that the metadata states, unchecked.
    fileprivate(set) var claimedMessages: Int32 = 1
    /// False if that count is not positive, or more than the payload can hold.
    fileprivate(set) var isClaimPossible: Bool = true
    fileprivate(set) var sequence = ProducerDeduplication.Sequence(0, through: 0, chunk: nil)
    fileprivate(set) var isEncrypted = false
    fileprivate(set) var hasReplicateTo: Bool = false
    /// Whether it may be a batch from which compaction has removed messages.
    fileprivate(set) var mayBeCompacted: Bool = false
    /// Whether its SEND names a transaction.
    var isTransactional: Bool { transaction != .max }
    /// False if its metadata name a region, a marker, a delay or a schema: the topic has to look at those.
    fileprivate(set) var isPlain = true
    fileprivate var metadata = 0..<0
    fileprivate var step: Int32?
    fileprivate var fault: Int32?
  }

  /// Below this size, computing a checksum anew is as quick as combining two.
  private static let leastToCombine = 512

  /// A message in a batch has at least a size of four bytes and the field `payload_size`.
  private static let smallestBatchedMessage: Int = 6

  package let producerID: UInt64
  private(set) var bytes: ByteBuffer
  private(set) var sends: [Send] = []
  private var origins: [OriginStamp] = []
  private var steps: [OriginStep] = []
  private var faults: [Fault] = []
  private(set) var transactions: [TransactionID] = []
  /// Bytes of all bodies, as the topic counts them when it answers.
  package private(set) var byteCount = 0
  /// Messages in all entries.
  package private(set) var messages = 0
  /// What a pause of its connection would delay too.
  package var neighbors: Neighbors = .nobody
  /// Counts a large frame against the broker's memory until the run is stored or dropped.
  package var reservation: MemoryBudget.Reservation?

  package init(producerID: UInt64, bytes: ByteBuffer) {
    self.producerID = producerID
    self.bytes = bytes
  }

  /// How many SENDs there are.
  package var count: Int { sends.count }

  /// Adds a SEND whose payload is at `entry`. The checksum is verified and the metadata read here, on the connection's loop, so
  /// that a busy topic does not have to.
  package mutating func append(_ command: SendCommand, entry: Range<Int>, maxMessageSize: Int) {
    var send = Send(
      sequenceID: command.sequenceID, highestSequenceID: command.highestSequenceID ?? 0, isChunk: command.isChunk,
      isMarker: command.marker, body: entry)
    if let origin = command.origin {
      send.step = Int32(steps.count)
      steps.append(
        OriginStep(
          position: OriginPosition(ledgerID: origin.ledgerID, entryID: origin.entryID),
          previous: OriginPosition(ledgerID: origin.previousLedgerID, entryID: origin.previousEntryID),
          storedAtMs: origin.storedAtMs, stamp: Int32(origins.count)))
      origins.append(origin)
    }
    if command.txnMostBits != 0 || command.txnLeastBits != 0 { noteTransaction(of: command, in: &send) }
    if command.firstEntrySize > 0 { return appendRun(command, first: send, maxMessageSize) }
    var region: Range<Int> = 0..<0
    let fault: Fault? = read(&send, maxMessageSize, region: &region)
    add(&send, fault)
  }

  /// Go's client names the transaction nowhere else. Java's calls none -1, and leaves it out.
  @inline(never)
  private mutating func noteTransaction(of command: SendCommand, in send: inout Send) {
    let id: TransactionID = TransactionID(coordinator: command.txnMostBits, number: command.txnLeastBits)
    guard id.coordinator != .max || id.number != .max else { return }
    if transactions.last != id { transactions.append(id) }
    send.transaction = UInt32(transactions.count - 1)
  }

  /// Adds the entries of a frame from another region, up to the first faulty one. That one ends its stream.
  private mutating func appendRun(_ command: SendCommand, first: Send, _ maxMessageSize: Int) {
    var send: Send = first
    guard var reader = RunReader(command, payload: first.body), var step = steps.last else {
      return add(
        &send, .malformed("a run needs an origin and a first entry that fits its frame, and has at most 256 KiB"))
    }
    var (firstRegion, region): (Range<Int>, Range<Int>) = (0..<0, 0..<0)
    send.body = reader.entry
    var fault: Fault? = read(&send, maxMessageSize, region: &firstRegion)
    add(&send, fault)
    step.isFollower = true
    let buffer: ByteBuffer = bytes
    buffer.withUnsafeReadableBytes { all in
      while fault == nil {
        do throws(PulsarWireError) { guard try reader.advance(in: all) else { return } } catch {
          fault = .malformed("\(error)")
        }
        send = Send(
          sequenceID: first.sequenceID, highestSequenceID: 0, isChunk: false, isMarker: false, body: reader.entry)
        (send.step, send.transaction) = (Int32(steps.count), first.transaction)
        step.previous = step.position
        (step.position.entryID, step.storedAtMs) = (reader.entryID, reader.storedAtMs)
        steps.append(step)
        if fault == nil { fault = read(&send, maxMessageSize, region: &region) }
        if fault == nil, !all[region].elementsEqual(all[firstRegion]) {
          fault = .malformed("the entries of a run name different regions")
        }
        send.isChunk = send.sequence.chunk != nil
        add(&send, fault)
      }
    }
  }

  @inline(__always)
  private mutating func add(_ send: inout Send, _ fault: Fault?) {
    if let fault {
      send.fault = Int32(faults.count)
      faults.append(fault)
    }
    byteCount += send.body.count
    messages += send.messages
    sends.append(send)
  }

  /// - Parameter region: gets the range of `replicated_from`.
  @inline(__always)
  private func read(_ send: inout Send, _ maxMessageSize: Int, region: inout Range<Int>) -> Fault? {
    // A ledger's entry has the same limit as a frame, and takes the broker's own header as well. What another region
    // sends on was accepted there by this rule, and has grown by a few fields since.
    let reserve = send.step == nil ? 2048 : 512
    guard send.body.count <= maxMessageSize + PulsarProtocol.frameOverhead - reserve else {
      return .tooLarge(send.body.count)
    }
    do {
      try bytes.withUnsafeReadableBytes { all throws(PulsarWireError) in
        let (entry, start) = (UnsafeRawBufferPointer(rebasing: all[send.body]), send.body.lowerBound)
        let layout = try EntryLayout(entry)
        try layout.verifyChecksum(of: entry)
        if entry.count >= Self.leastToCombine { send.checksum = layout.checksumOfProducerBytes(in: entry) }
        send.body = start + layout.producerBytesOffset..<send.body.upperBound
        send.metadata = start + layout.metadata.lowerBound..<start + layout.metadata.upperBound
        let facts = try layout.facts(of: entry)
        send.sequence = .init(facts, highest: send.highestSequenceID)
        let name: Range<Int> = facts.isReplicated ? facts.replicatedFromRange ?? 0..<0 : 0..<0
        region = send.metadata.lowerBound + name.lowerBound..<send.metadata.lowerBound + name.upperBound
        send.isEncrypted = facts.isEncrypted
        send.hasReplicateTo = facts.hasReplicateTo
        send.mayBeCompacted = facts.listsCompactedBatch
        send.isPlain =
          !facts.isReplicated && facts.markerType == nil && facts.deliverAtTimeMs == nil && !facts.hasSchemaVersion
        send.messages = facts.messageCount(inBytes: send.body.count)
        if let claim = facts.numMessagesInBatch, claim != 1 {
          let size = facts.compression == .none ? entry.count - layout.metadata.upperBound : Int(facts.uncompressedSize)
          send.claimedMessages = claim
          send.isClaimPossible = claim > 0 && Int(claim) * Self.smallestBatchedMessage <= size
        }
      }
      return nil
    } catch PulsarWireError.checksumMismatch(let expected, let computed) {
      return .checksum("Checksum failed on the broker: expected \(expected), computed \(computed)")
    } catch {
      return .malformed("\(error)")
    }
  }

  /// Some of the entries, in the same buffer.
  func part(_ indices: Range<Int>) -> PublishRun {
    guard indices != sends.indices else { return self }
    var part: PublishRun = self
    part.sends = Array(sends[indices])
    part.byteCount = part.sends.reduce(0) { $0 + $1.body.count }
    part.messages = part.sends.reduce(0) { $0 + $1.messages }
    return part
  }

  /// A copy for a run that has to wait. Otherwise one small entry would keep a whole read buffer in memory.
  func detached() -> PublishRun {
    var copy: PublishRun = self
    copy.bytes = ByteBuffer(capacity: byteCount)
    for (index, send) in sends.enumerated() {
      let shift: Int = copy.bytes.readableBytes - send.body.lowerBound
      copy.bytes.writeImmutableBuffer(bytes.subslice(send.body))
      copy.sends[index].body = send.body.lowerBound + shift..<send.body.upperBound + shift
      copy.sends[index].metadata =
        send.metadata.isEmpty ? 0..<0 : send.metadata.lowerBound + shift..<send.metadata.upperBound + shift
    }
    return copy
  }

  /// A copy whose entries have this schema version instead of another; nil if no entry has another.
  func relabelled(as version: Int64) -> PublishRun? {
    let labels: [SchemaLabel?] = sends.map { $0.fault == nil ? SchemaLabel(of: bytes.subslice($0.body)) : nil }
    guard labels.contains(where: { $0?.version ?? version != version }) else { return nil }
    var copy: PublishRun = detached()
    copy.bytes = ByteBuffer(capacity: byteCount)
    for (index, label) in labels.enumerated() {
      copy.bytes.writeImmutableBuffer(label?.entry(withVersion: version) ?? bytes.subslice(sends[index].body))
      copy.sends[index].checksum = nil
    }
    return copy
  }

  /// Whether it uses so much of its buffer that a copy would save little.
  var fillsBuffer: Bool { byteCount >= bytes.storageCapacity / 3 }

  func isPart(of id: TransactionID) -> Bool { transactions.contains(id) }

  /// The approximate memory that it holds, in bytes.
  var footprint: Int { max(byteCount, bytes.storageCapacity) + count * MemoryLayout<Send>.stride + 256 }

  func fault(of send: Send) -> Fault? { send.fault.map { faults[Int($0)] } }

  func transaction(of send: Send) -> TransactionID? { send.isTransactional ? transactions[Int(send.transaction)] : nil }

  /// Identifies an entry when it is sent again. Its first bytes include its checksum and its sequence ID.
  func fingerprint(of send: Send) -> Int {
    var hasher = Hasher()
    hasher.combine(send.body.count)
    bytes.withUnsafeReadableBytes {
      hasher.combine(bytes: UnsafeRawBufferPointer(rebasing: $0[send.body.prefix(1024)]))
    }
    return hasher.finalize()
  }

  func origin(of send: Send) -> OriginStamp? {
    guard let step = send.step.map({ steps[Int($0)] }) else { return nil }
    var stamp: OriginStamp = origins[Int(step.stamp)]
    guard step.isFollower else { return stamp }
    (stamp.entryID, stamp.storedAtMs, stamp.missing) = (step.position.entryID, step.storedAtMs, nil)
    (stamp.previousLedgerID, stamp.previousEntryID) = (step.previous.ledgerID, step.previous.entryID)
    return stamp
  }

  /// An entry without an origin has the position `none`.
  func step(at index: Int) -> OriginStep {
    sends[index].step.map { steps[Int($0)] } ?? OriginStep(position: .none, previous: .none)
  }

  /// The rest of the frame from `start` on, up to an entry that `rules` refuse.
  func followers(from start: Int, _ rules: EntryRules) -> Range<Int> {
    var end: Int = start
    while end < count, step(at: end).isFollower, rules.refusal(of: sends[end], in: self, isOfClient: false) == nil {
      end += 1
    }
    return start..<end
  }

  /// All metadata of a message without a fault.
  func metadata(of send: Send) -> MessageMetadataView {
    (try? MessageMetadataView(bytes.subslice(send.metadata)))
      ?? MessageMetadataView(ByteBuffer(), facts: MessageFacts())
  }
}
