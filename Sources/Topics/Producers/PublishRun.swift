import Bytes
import PulsarWire

/// The SENDs of one producer that came in a row in one buffer, on their way from a session to a topic.
package struct PublishRun: Sendable {
  /// What the session found wrong with an entry before it looked further.
  enum Fault: Hashable, Sendable {
    case checksum(String)
    case malformed(String)
    case tooLarge(Int)
    case transaction
  }

  /// One SEND. Numbers only: what needs a reference is with the run.
  struct Send: Sendable {
    let sequenceID: UInt64
    let highestSequenceID: UInt64
    let isChunk: Bool
    let isMarker: Bool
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
    /// False if its metadata name a region, a marker, a delay or a schema: the topic has to look at those.
    fileprivate(set) var isPlain = true
    fileprivate var metadata = 0..<0
    fileprivate var origin: Int32?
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
  private var faults: [Fault] = []
  /// Bytes of all bodies, as the topic counts them when it answers.
  package private(set) var byteCount = 0
  /// Messages in all entries.
  package private(set) var messages = 0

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
      send.origin = Int32(origins.count)
      origins.append(origin)
    }
    let hasTransaction = command.txnMostBits != 0 || command.txnLeastBits != 0
    if let fault = hasTransaction ? .transaction : read(&send, maxMessageSize) {
      send.fault = Int32(faults.count)
      faults.append(fault)
    }
    byteCount += send.body.count
    messages += send.messages
    sends.append(send)
  }

  @inline(__always)
  private func read(_ send: inout Send, _ maxMessageSize: Int) -> Fault? {
    // A ledger's entry has the same limit as a frame, and takes the broker's own header as well. What another region
    // sends on was accepted there by this rule, and has grown by a few fields since.
    let reserve = send.origin == nil ? 2048 : 512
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
        send.isEncrypted = facts.isEncrypted
        send.hasReplicateTo = facts.hasReplicateTo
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

  /// The approximate memory of a detached run, in bytes.
  var footprint: Int { byteCount + count * MemoryLayout<Send>.stride + 256 }

  func fault(of send: Send) -> Fault? { send.fault.map { faults[Int($0)] } }

  /// Identifies an entry when it is sent again. Its first bytes include its checksum and its sequence ID.
  func fingerprint(of send: Send) -> Int {
    var hasher = Hasher()
    hasher.combine(send.body.count)
    bytes.withUnsafeReadableBytes {
      hasher.combine(bytes: UnsafeRawBufferPointer(rebasing: $0[send.body.prefix(1024)]))
    }
    return hasher.finalize()
  }

  func origin(of send: Send) -> OriginStamp? { send.origin.map { origins[Int($0)] } }

  /// All metadata of a message without a fault.
  func metadata(of send: Send) -> MessageMetadataView {
    (try? MessageMetadataView(bytes.subslice(send.metadata)))
      ?? MessageMetadataView(ByteBuffer(), facts: MessageFacts())
  }
}
