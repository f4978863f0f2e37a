import AdminClient
import Catalog
import Bytes
import FoundationEssentials
import PulsarWire

/// A message as the admin API shows what is stored: the payload as the body, the rest in headers.
struct StoredMessage: Encodable {
  let messageId: String
  let publishTime: String?
  let eventTime: String?
  let key: String?
  /// The exact bytes of a key that is not UTF-8.
  let keyBase64: String?
  let producer: String?
  let sequenceId: String?
  let replicatedFrom: String?
  let properties: NameMap<String>
  /// The exact bytes of the properties that are not UTF-8.
  let propertiesBase64: [String: String]?
  let payload: String?
  let payloadBase64: String?
  let size: Int
  let isMarker: Bool
  let isEncrypted: Bool
  /// How many of these fields did not fit in the response headers.
  let leftOut: Int?

  /// The messages of an entry: one, or those of a batch.
  ///
  /// - Throws: if the batch cannot be taken apart.
  static func all(_ answer: AdminClient.Response) throws -> [StoredMessage] {
    let body = ByteBuffer(bytes: answer.body)
    guard let count = answer.header("X-Pulsar-num-batch-message").flatMap({ Int($0) }), count > 0,
      answer.header("X-Pulsar-Is-Encrypted") == nil, answer.header("X-Pulsar-compression") == nil
    else { return [StoredMessage(answer, payload: body, single: nil)] }
    var reader = BatchReader(payload: body, count: count)
    var messages: [StoredMessage] = []
    while let message = try reader.next() {
      messages.append(StoredMessage(answer, payload: message.payload, single: (message.index, message.metadata)))
    }
    return messages
  }

  private init(
    _ answer: AdminClient.Response, payload bytes: ByteBuffer, single: (index: Int, metadata: SingleMessageMetadata)?
  ) {
    func header(_ name: String) -> String? { answer.header("X-Pulsar-\(name)") }
    func text(_ name: String) -> String? {
      header("\(name)-json").flatMap { try? PolicyJSON.decode(String.self, from: Array($0.utf8), what: name) }
        ?? header(name)
    }
    let position = header("Message-ID") ?? "?"
    messageId = single.map { "\(position):\($0.index)" } ?? position
    publishTime = header("publish-time")
    eventTime = header("event-time")
    producer = text("producer-name")
    sequenceId = single?.metadata.sequenceID.map { "\($0)" } ?? header("sequence-id")
    replicatedFrom = text("replicated-from")
    isEncrypted = header("Is-Encrypted") != nil
    isMarker = header("marker-type") != nil
    leftOut = header("left-out").flatMap { Int($0) }
    key = single.map(\.metadata.partitionKey) ?? text("partition-key")
    properties = single.map { NameMap($0.metadata.properties.map { ($0.key, $0.value) }) } ?? Self.properties(answer)
    keyBase64 = single.map(\.metadata.key?.base64IfBinary) ?? header("partition-key-base64")
    propertiesBase64 =
      single.map(\.metadata.properties.base64OfBinary)
      ?? header("properties-base64").flatMap {
        // A malformed header is treated as absent; the properties are still shown as text.
        try? PolicyJSON.decode([String: String].self, from: Array($0.utf8), what: "properties")
      }
    let content = Array(bytes.readableBytesView)
    size = content.count
    payload = isEncrypted ? nil : String(validating: content, as: UTF8.self)
    payloadBase64 = payload == nil ? Data(content).base64EncodedString() : nil
  }

  /// All properties are in one field. Beyond its room, and from regions of earlier versions, some have fields of their own.
  private static func properties(_ answer: AdminClient.Response) -> NameMap<String> {
    let prefix = "x-pulsar-property-"
    let own = answer.headers.filter { $0.name.lowercased().hasPrefix(prefix) }
    var properties = NameMap(own.map { (String($0.name.dropFirst(prefix.count)), $0.value) })
    if let text = answer.header("X-Pulsar-PROPERTY"),
      let all = try? PolicyJSON.decode(NameMap<String>.self, from: Array(text.utf8), what: "properties")
    {
      properties.merge(all) { _, new in new }
    }
    return properties
  }

  /// Prints messages for a person, or as a JSON array.
  static func print(_ messages: [StoredMessage], json: Bool) throws {
    if json { return try JSONOutput.print(messages) }
    for (index, message) in messages.enumerated() {
      if index > 0 { Output.line() }
      Output.lines(message.lines)
    }
  }

  private var lines: [String] {
    var lines = ["Message ID: \(messageId)"]
    func add(_ name: String, _ value: String?) {
      if let value { lines.append("\(name): \(value)") }
    }
    add("Publish time", publishTime)
    add("Event time", eventTime)
    add("Key", key)
    add("Producer", producer.map { name in sequenceId.map { "\(name), sequence id \($0)" } ?? name })
    add("Replicated from", replicatedFrom)
    for (name, value) in properties.sorted(by: { Name($0.key) < Name($1.key) }) { add("Property \(name)", value) }
    add("Left out", leftOut.map { "\($0) more fields that are too long for an HTTP header" })
    add("Payload", payload ?? payloadBase64.map { "\(isEncrypted ? "encrypted, " : "")\(size) bytes, base64 \($0)" })
    return lines
  }
}

extension AdminSession {
  /// The messages of a stored entry; `nil` if there is none.
  func messages(
    _ path: String, query: [(String, String)] = [], of topic: TopicArgument, subscription: String? = nil
  ) async throws -> [StoredMessage]? {
    do {
      return try StoredMessage.all(try await answer(.get(path, query: query)))
    } catch let error as AdminClientError {
      let isMissing = await isMissing(.messageNotFound, error) {
        let subscriptions = try await send(.get("\(topic.path)/subscriptions")).array
        return subscription.map { subscriptions.contains(.string($0)) } ?? true
      }
      guard isMissing else { throw error }
      return nil
    }
  }
}
