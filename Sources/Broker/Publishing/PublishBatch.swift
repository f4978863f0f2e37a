import Bytes
import Catalog
import Credentials
import PulsarWire
import Schemas
import TopicLog

/// Messages for one topic or partition from a caller without a connection. It may travel to the topic's owner.
package struct PublishBatch: Codable, Sendable {
  package struct Message: Codable, Sendable {
    private var payloadBase64: String
    package var key: String?
    package var isKeyBase64: Bool = false
    package var properties: NameMap<String> = [:]
    package var sequenceID: UInt64 = 0
    package var eventTimeMs: Int64 = 0
    package var deliverAtMs: Int64?
    package var regions: [String] = []

    package init(payload: [UInt8]) { payloadBase64 = Base64.encode(payload) }

    /// Appends the entry as a client would send it.
    func encode(producerName: String, schemaVersion: [UInt8]?, nowMs: Int64, into buffer: inout ByteBuffer) throws {
      guard let bytes = Base64.decode(payloadBase64) else { throw BrokerError(.badRequest, "Invalid Base64 payload") }
      let payload: ByteBuffer = ByteBuffer(bytes: bytes)
      var metadata: MessageMetadata = .init(producerName: producerName, sequenceID: sequenceID, publishTimeMs: nowMs)
      metadata.partitionKey = key
      metadata.partitionKeyIsBase64 = isKeyBase64
      metadata.properties = properties.sorted { $0.key < $1.key }.map { MessageProperty(key: $0.key, value: $0.value) }
      metadata.eventTimeMs = eventTimeMs
      metadata.deliverAtTimeMs = deliverAtMs
      metadata.replicateTo = regions
      metadata.uncompressedSize = UInt32(clamping: bytes.count)
      metadata.schemaVersion = schemaVersion.map { ByteBuffer(bytes: $0) }
      EntryEncoder.encode(metadata, payload: payload, into: &buffer)
      buffer.writeImmutableBuffer(payload)
    }
  }

  package enum Outcome: Codable, Equatable, Sendable {
    case stored(at: Position)
    case rejected(reason: String)
    /// The message may or may not be stored.
    case unconfirmed(reason: String)
  }

  package struct Receipt: Codable, Sendable {
    /// One for each message, in order.
    package var outcomes: [Outcome]
    package var schemaVersion: Int64?
  }

  let producerName: String
  let address: String
  package var messages: [Message] = []
  private let schemaType: Int
  private let schemaBase64: String
  private let schemaProperties: [String: String]

  package init(producerName: String, address: String, schema: SchemaDefinition) {
    self.producerName = producerName
    self.address = address
    schemaType = schema.type.rawValue
    schemaBase64 = Base64.encode(schema.data)
    schemaProperties = schema.properties
  }

  /// Nil for plain bytes.
  func schema() throws -> SchemaDefinition? {
    guard let type = ProtoSchema.TypeEnum(rawValue: schemaType), let data = Base64.decode(schemaBase64) else {
      throw BrokerError(.badRequest, "Invalid schema of type \(schemaType)")
    }
    return type == .none ? nil : SchemaDefinition(type: type, data: data, properties: schemaProperties)
  }
}
