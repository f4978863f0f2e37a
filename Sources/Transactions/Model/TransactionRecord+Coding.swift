import Bytes
import LogModel
import PulsarWire

/// A record's payload is a version and its fields. The entry's `marker_type` says which kind it is.
extension TransactionRecord {
  private static let version: Int = 1
  /// The `producer_name` of every record.
  package static let producerName: String = "meridian.txn"
  /// A resume record is a begin with this sequence ID. Release 0.3.0 cannot read new kinds, but ignores a second begin.
  private static let resumeSequenceID: UInt64 = 1

  package static func isResume(_ metadata: MessageMetadataView) -> Bool {
    metadata.markerType == TransactionMarkerType.begin.rawValue && metadata.facts.sequenceID == resumeSequenceID
  }

  package var markerType: TransactionMarkerType {
    switch self {
    case .begin, .resume: .begin
    case .intent: .intent
    case .marker(let marker): marker.outcome == .committed ? .commit : .abort
    }
  }

  /// The record as a producer would send it: checksum, metadata and payload.
  package func entry(publishTimeMs: Int64) -> ByteBuffer {
    var buffer: ByteBuffer = ByteBuffer()
    writeEntry(publishTimeMs: publishTimeMs, into: &buffer)
    return buffer
  }

  package func writeEntry(publishTimeMs: Int64, into buffer: inout ByteBuffer) {
    var writer: VarintWriter = VarintWriter()
    writer.count(Self.version)
    switch self {
    case .begin(let begin), .resume(let begin): begin.write(to: &writer)
    case .intent(let intent): intent.write(to: &writer)
    case .marker(let marker): marker.write(to: &writer)
    }
    let payload: ByteBuffer = ByteBuffer(bytes: writer.bytes)
    var metadata: MessageMetadata = MessageMetadata(
      producerName: Self.producerName, sequenceID: 0, publishTimeMs: publishTimeMs)
    metadata.markerType = markerType.rawValue
    if case .resume = self { metadata.sequenceID = Self.resumeSequenceID }
    EntryEncoder.encode(metadata, payload: payload, into: &buffer)
    buffer.writeImmutableBuffer(payload)
  }

  /// Nil if the payload is damaged, or is of a kind or a version that this release does not know.
  package init?(decoding payload: ByteBuffer, markerType: Int32, isResume: Bool = false) {
    guard let type = TransactionMarkerType(rawValue: markerType) else { return nil }
    var reader: VarintReader = VarintReader(Array(payload.readableBytesView))
    do {
      guard try reader.count() == Self.version else { return nil }
      switch type {
      case .begin where isResume: self = .resume(try Begin(from: &reader))
      case .begin: self = .begin(try Begin(from: &reader))
      case .intent: self = .intent(try Intent(from: &reader))
      case .commit, .abort: self = .marker(try Marker(from: &reader))
      }
      try reader.requireEnd()
    } catch { return nil }
    guard self.markerType == type else { return nil }
  }
}

extension TransactionRecord.Begin {
  package func write(to writer: inout VarintWriter) {
    writer.text(role)
    writer.signed(openedAtMs)
    writer.signed(deadlineMs)
    writer.flag(isAtomic)
    writer.flag(isSynchronous)
  }

  package init(from reader: inout VarintReader) throws(VarintReader.Damaged) {
    self.init(
      role: try reader.text(), openedAtMs: try reader.time(), deadlineMs: try reader.signed(),
      isAtomic: try reader.flag(), isSynchronous: try reader.flag())
  }
}

extension TransactionRecord.Intent {
  package func write(to writer: inout VarintWriter) {
    writer.text(subscription.text)
    writer.position(horizon)
    writer.blob(body)
  }

  package init(from reader: inout VarintReader) throws(VarintReader.Damaged) {
    self.init(subscription: Name(try reader.text()), horizon: try reader.position(), body: try reader.blob())
  }
}

extension TransactionRecord.Marker {
  package func write(to writer: inout VarintWriter) {
    writer.outcome(outcome)
    writer.flag(isImmediate)
    writer.count(entries)
    writer.position(first)
    writer.count(participants.count)
    for (region, topics) in participants.sorted(by: { $0.key < $1.key }) {
      writer.text(region)
      writer.count(max(0, topics))
    }
  }

  package init(from reader: inout VarintReader) throws(VarintReader.Damaged) {
    self.init(
      outcome: try reader.outcome(), isImmediate: try reader.flag(), participants: [:], entries: try reader.count(),
      first: try reader.position())
    for _ in 0..<(try reader.count()) {
      let region: String = try reader.text()
      participants[region] = try reader.count()
    }
  }
}
