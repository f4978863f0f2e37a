import Broker
import Bytes
import Catalog
import Credentials
import Inputs
import JSONCoding
import Schemas

/// The body of a REST publish request.
struct ProduceBody: Decodable {
  private struct Message: Decodable {
    var payload: String
    var key: String?
    var properties: NameMap<String>?
    /// A number, which Pulsar's own classes write as a string.
    var eventTime: JSONValue?
    var sequenceId: Int64?
    var replicationClusters: [String]?
    var disableReplication: Bool?
    var deliverAt: Int64?
    var deliverAfterMs: Int64?
  }

  private struct SchemaInfo: Decodable {
    var type: String
    /// Base64.
    var schema: String?
    var properties: [String: String]?
  }

  private static let maximumMessages: Int = 10_000

  let schemaVersion: Int64?
  private let keySchema: String?
  private let valueSchema: String?
  private let producerName: String?
  private let messages: [Message]

  func declaredSchema() throws -> SchemaDefinition {
    let value: SchemaDefinition = try Self.schema(valueSchema, "valueSchema") ?? .init(type: .string, data: [])
    guard let key = try Self.schema(keySchema, "keySchema") else { return value }
    return try KeyValueDefinition.separated(key: key, value: value)
  }

  /// Validates and encodes all messages.
  func batch(with schema: SchemaDefinition, from address: String, nowMs: Int64) throws -> PublishBatch {
    guard (1...Self.maximumMessages).contains(messages.count) else {
      throw AdminFailure(400, "A request must have 1 to \(Self.maximumMessages) messages, not \(messages.count)")
    }
    // Deduplication is rebuilt from stored names and sequence IDs, so these must not pass for those of a client.
    let name: String = producerName.flatMap { $0.isEmpty ? nil : "RestProducer-\($0)" } ?? "RestProducer"
    try TextLimits.check(name, "producer name")
    var batch: PublishBatch = PublishBatch(producerName: name, address: address, schema: schema)
    var subject: String = "schema"
    do {
      let (keys, values): (PayloadEncoder?, PayloadEncoder) = try PayloadEncoder.encoders(for: schema)
      for (index, message) in messages.enumerated() {
        subject = "messages[\(index)]"
        batch.messages.append(try Self.encode(message, keys: keys, values: values, nowMs: nowMs))
      }
    } catch {
      throw AdminFailure(400, "Invalid \(subject): \(error)")
    }
    return batch
  }

  private static func encode(_ input: Message, keys: PayloadEncoder?, values: PayloadEncoder, nowMs: Int64) throws
    -> PublishBatch.Message
  {
    func number(_ value: Int64?, _ name: String) throws -> Int64 {
      guard let value, value >= 0 else { throw InputError("\(name) must be a whole number that is not negative") }
      return value
    }
    var message: PublishBatch.Message = PublishBatch.Message(payload: try values.encode(input.payload))
    message.key = input.key
    if let keys {
      guard let key = input.key else { throw InputError("a key-value schema requires a key") }
      (message.key, message.isKeyBase64) = (Base64.encode(try keys.encode(key)), true)
    }
    message.properties = input.properties ?? [:]
    message.sequenceID = UInt64(try number(input.sequenceId ?? 0, "sequenceId"))
    let eventTime: Int64? =
      switch input.eventTime ?? .null {
      case .null, .string(""): 0
      case .integer(let time): time
      case .string(let text): Int64(text)
      default: nil
      }
    message.eventTimeMs = try number(eventTime, "eventTime")
    message.regions = input.disableReplication == true ? ["__local__"] : input.replicationClusters ?? []
    let time: Int64 = try number(input.deliverAt ?? 0, "deliverAt")
    let delay: Int64 = try number(input.deliverAfterMs ?? 0, "deliverAfterMs")
    guard time == 0 || delay == 0 else { throw InputError("deliverAt and deliverAfterMs cannot both be set") }
    if time > 0 { message.deliverAtMs = time }
    if delay > 0 { message.deliverAtMs = nowMs + min(delay, .max - nowMs) }
    return message
  }

  private static func schema(_ text: String?, _ field: String) throws -> SchemaDefinition? {
    guard let text, !text.isEmpty else { return nil }
    let info: SchemaInfo = try PolicyJSON.decode(SchemaInfo.self, from: Array(text.utf8), what: field)
    do {
      guard let data = Base64.decode(info.schema ?? "") else { throw InputError("its field schema must be Base64") }
      let name: String = try WordText.read(info.type, of: SchemaTypeNames.all)
      return SchemaDefinition(
        type: SchemaTypeNames.type(named: name) ?? .none, data: data, properties: info.properties ?? [:])
    } catch {
      throw AdminFailure(400, "Invalid \(field): \(error)")
    }
  }
}
