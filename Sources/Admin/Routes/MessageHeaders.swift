import Statistics
import Broker
import Bytes
import Credentials
import HTTP
import PulsarWire

/// What is known of a peeked message, as the header fields of Pulsar's admin API.
///
/// All of it comes from clients, who may say as much as fits a message. There are as many fields as HTTP clients read; how
/// many are missing stands in `X-Pulsar-left-out`.
struct MessageHeaders {
  /// `HTTPLimits` of a client, with room for the fields that the server adds.
  private static let maximumFields = 180
  private static let maximumBytes = 48 << 10
  /// Of these, what all properties together may take.
  private static let maximumObject = 24 << 10
  /// Pulsar's batch size includes the entry's magic number, checksum and metadata length.
  private static let framingBytes: Int = 10

  private(set) var fields: [(String, String)] = []
  private var bytes = 0
  private var leftOut = 0

  init(_ message: PeekedMessage, _ metadata: MessageMetadata, isCompressed: Bool) {
    add("Message-ID", message.position)
    add("publish-time", ISO8601.string(ms: metadata.publishTimeMs))
    add("event-time", ISO8601.string(ms: metadata.eventTimeMs))
    add("sequence-id", metadata.sequenceID)
    add("num-batch-message", metadata.numMessagesInBatch)
    add("deliver-at-time", metadata.deliverAtTimeMs.flatMap { ISO8601.string(ms: $0) })
    if metadata.numMessagesInBatch != nil { add("batch-size", message.payload.readableBytes + Self.framingBytes) }
    if metadata.highestSequenceID > 0 { add("highest-sequence-id", Int64(bitPattern: metadata.highestSequenceID)) }
    if metadata.uncompressedSize > 0 { add("uncompressed-size", Int32(clamping: metadata.uncompressedSize)) }
    if metadata.partitionKeyIsBase64 { add("partition-key-b64-encoded", "true") }
    if metadata.nullPartitionKey { add("null-partition-key", "true") }
    add("total-chunk-msg-size", metadata.totalChunkMessageSize)
    add("chunk-id", metadata.chunkID)
    add("num-chunks-from-msg", metadata.numChunksFromMessage)
    add("marker-type", metadata.markerType)
    add("txnid-most-bits", message.broker?.transaction?.coordinator)
    add("txnid-least-bits", message.broker?.transaction?.number)
    if message.isAborted { add("txn-aborted", "true") }
    if message.isHeldBack { add("txn-uncommitted", "true") }
    add("Broker-Entry-Metadata-timestamp", message.broker?.brokerTimestampMs.flatMap { ISO8601.string(ms: $0) })
    add("Broker-Entry-Metadata-index", message.broker?.index)
    if metadata.nullValue { add("null-value", "true") }
    if !metadata.encryptionKeys.isEmpty { add("Is-Encrypted", "true") }
    if isCompressed { add("compression", "\(metadata.compression)".uppercased()) }
    add("producer-name", text: metadata.producerName)
    add("partition-key", text: metadata.partitionKey)
    add("partition-key-base64", metadata.key?.base64IfBinary)
    add("replicated-from", text: metadata.replicatedFrom)
    add("Base64-ordering-key", bytes: metadata.orderingKey)
    add("Base64-schema-version", bytes: metadata.schemaVersion)
    add("Base64-encryption-param", bytes: metadata.encryptionParameter)
    add("encryption-algo", metadata.encryptionAlgorithm)
    for region in metadata.replicateTo { add("replicated-to", region) }
    add("uuid", metadata.uuid)
    if let binary = metadata.properties.base64OfBinary {
      let members = binary.sorted { $0.key < $1.key }.map { "\(Self.quoted($0.key)):\(Self.quoted($0.value))" }
      add("properties-base64", "{\(members.joined(separator: ","))}")
    }
    add(metadata.properties)
    if leftOut > 0 { fields.append(("X-Pulsar-left-out", String(leftOut))) }
  }

  /// Adds the properties as one JSON object, as Pulsar does, since a field's name has neither spaces nor letters beyond ASCII.
  /// Those whose names it takes have a field of their own, too.
  private mutating func add(_ properties: [MessageProperty]) {
    guard !properties.isEmpty else { return }
    let last = NameMap(properties.enumerated().map { ($1.key, $0) })
    var members = ""
    var missing: Set<Int> = []
    for (index, property) in properties.enumerated() {
      let room = Self.maximumObject - members.utf8.count
      // Quotes and escapes only add to it, so most of a great many need not be written to be left out.
      if last[property.key] == index, property.key.utf8.count + property.value.utf8.count < room {
        let member = "\(Self.quoted(property.key)):\(Self.quoted(property.value))"
        if member.utf8.count < room {
          members += (members.isEmpty ? "" : ",") + member
          continue
        }
      }
      missing.insert(index)
    }
    add("PROPERTY", "{\(members)}")
    for (index, property) in properties.enumerated() {
      if !append("PROPERTY-\(property.key)", property.value), missing.contains(index) { leftOut += 1 }
    }
  }

  /// A text in JSON, in ASCII only: of other bytes in a field every client makes something else.
  private static func quoted(_ text: String) -> String {
    var result = "\""
    for unit in text.utf16 {
      switch unit {
      case 0x22: result += #"\""#
      case 0x5C: result += #"\\"#
      case 0x20..<0x7F: result.unicodeScalars.append(Unicode.Scalar(UInt8(unit)))
      default:
        let digits = String(unit, radix: 16)
        result += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
      }
    }
    return result + "\""
  }

  private mutating func add(_ name: String, _ value: (some CustomStringConvertible)?) {
    guard let value, !append(name, value.description) else { return }
    leftOut += 1
  }

  private mutating func add(_ name: String, bytes: ByteBuffer?) {
    add(name, bytes.map { Base64.encode($0.readableBytesView) })
  }

  /// Adds a client's text. If a field cannot carry it unchanged, `NAME-json` has it as a JSON string.
  private mutating func add(_ name: String, text: String?) {
    guard let text else { return }
    let isAdded = append(name, text)
    let isPlain =
      text.utf8.allSatisfy { (0x20..<0x7F).contains($0) } && text.utf8.first != 0x20 && text.utf8.last != 0x20
    let isQuoted = !isPlain && text.utf8.count < Self.maximumBytes && append("\(name)-json", Self.quoted(text))
    if !isAdded, !isQuoted { leftOut += 1 }
  }

  /// Adds a field; false if it cannot stand in a head, or has no room there.
  private mutating func append(_ name: String, _ value: String) -> Bool {
    let field = HTTPHeaders.Field("X-Pulsar-\(name)", value)
    let size = field.name.utf8.count + field.value.utf8.count + 4
    guard fields.count < Self.maximumFields, size <= Self.maximumBytes - bytes, field.isValid else { return false }
    bytes += size
    fields.append((field.name, field.value))
    return true
  }
}
