import Bytes
import Compression
import Failover
import FoundationEssentials
import PulsarWire
import Statistics

/// One line of `meridian failover divergence --export`. The fields are named as in `topics peek-messages --json`.
struct ExportedMessage: Encodable {
  private static let maximumPayload: Int = 256 << 20

  private let region: String
  private let topic: String
  private var messageId: String
  private let publishTime: String?
  private var eventTime: String?
  private let deliverAtTime: String?
  private let producer: String?
  private var sequenceId: String
  private var key: String?
  private var keyBase64: String?
  private var orderingKeyBase64: String?
  private let schemaVersionBase64: String?
  private var properties: NameMap<String> = [:]
  private var propertiesBase64: [String: String]?
  private var payload: String?
  private var payloadBase64: String?
  /// Pulsar's `MessageMetadata`, if the payload is exported as stored: encrypted, a chunk, or malformed.
  private var metadataBase64: String?
  /// The void transaction that the message belongs to.
  private var transaction: String?
  /// Whether the old region had committed that transaction; nil if that is unknown.
  var wasCommitted: Bool?
  /// The regions that lack the message, in the export of `meridian verify`.
  var missingIn: [String]?

  /// The messages of an entry: one, or those of a batch.
  static func all(in entry: DivergencePage.Entry, of topic: String, region: String) throws -> [ExportedMessage] {
    guard let data = Data(base64Encoded: entry.data) else {
      throw CommandFailure("\(region) sent invalid Base64 for entry \(entry.position) of \(topic)")
    }
    let header = try EntryHeader.parse(ByteBuffer(bytes: Array(data)))
    let metadata = try MessageMetadata(decoding: header.metadata)
    var whole = ExportedMessage(metadata, id: "\(entry.position)", topic: topic, region: region)
    whole.transaction = entry.transaction
    if metadata.encryptionKeys.isEmpty, metadata.numChunksFromMessage ?? 1 <= 1,
      let messages = try? whole.unpacking(header.payload, metadata)
    {
      return messages
    }
    (whole.metadataBase64, whole.payloadBase64) = (base64(header.metadata), base64(header.payload))
    return [whole]
  }

  private init(_ metadata: MessageMetadata, id: String, topic: String, region: String) {
    (self.region, self.topic, messageId) = (region, topic, id)
    publishTime = ISO8601.string(ms: metadata.publishTimeMs)
    eventTime = ISO8601.string(ms: metadata.eventTimeMs)
    deliverAtTime = metadata.deliverAtTimeMs.flatMap { ISO8601.string(ms: $0) }
    producer = metadata.producerName
    sequenceId = "\(metadata.sequenceID)"
    schemaVersionBase64 = metadata.schemaVersion.map(Self.base64)
    orderingKeyBase64 = metadata.orderingKey.map(Self.base64)
    key = metadata.partitionKey
    keyBase64 = metadata.partitionKeyIsBase64 ? key : metadata.key?.base64IfBinary
    set(metadata.properties)
  }

  /// Nil if the codec is unknown, or the batch is empty.
  private func unpacking(_ stored: ByteBuffer, _ metadata: MessageMetadata) throws -> [ExportedMessage]? {
    var plain = stored
    if metadata.compression != .none {
      guard let codec = metadata.compression.codec else { return nil }
      plain = try codec.decompress(stored, uncompressedSize: Int(metadata.uncompressedSize), limit: Self.maximumPayload)
    }
    guard let count = metadata.numMessagesInBatch else { return [metadata.nullValue ? self : with(plain)] }
    guard count > 0 else { return nil }
    var reader = BatchReader(payload: plain, count: Int(count))
    var messages: [ExportedMessage] = []
    while let single = try reader.next() {
      let own = single.metadata
      var message = own.nullValue ? self : with(single.payload)
      message.messageId += ":\(single.index)"
      message.sequenceId = "\(own.sequenceID ?? metadata.sequenceID)"
      message.eventTime = ISO8601.string(ms: own.eventTimeMs)
      message.orderingKeyBase64 = own.orderingKey.map(Self.base64)
      message.key = own.partitionKey
      message.keyBase64 = own.partitionKeyIsBase64 ? own.partitionKey : own.key?.base64IfBinary
      message.set(own.properties)
      messages.append(message)
    }
    return messages
  }

  private mutating func set(_ all: [MessageProperty]) {
    properties = NameMap(all.map { ($0.key, $0.value) })
    propertiesBase64 = all.base64OfBinary
  }

  private func with(_ bytes: ByteBuffer) -> ExportedMessage {
    var message = self
    message.payload = String(validating: Array(bytes.readableBytesView), as: UTF8.self)
    if message.payload == nil { message.payloadBase64 = Self.base64(bytes) }
    return message
  }

  private static func base64(_ bytes: ByteBuffer) -> String { Data(bytes.readableBytesView).base64EncodedString() }
}
