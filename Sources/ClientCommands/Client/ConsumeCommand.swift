import Bytes
import Commands
import EventLoops
import FoundationEssentials
import Glibc
import PulsarClient
import PulsarWire
import Transport

extension InitialPosition: ExpressibleByArgument {}

/// `meridian consume`: prints the messages of a topic.
struct ConsumeCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "consume", abstract: "Print the messages of a topic.",
    discussion: """
      With -s, the command consumes from a durable subscription. Without -s, it reads the topic and creates no subscription.
      Payloads are written unchanged to a file or pipe. On a terminal, control characters are escaped.

      Examples:

        meridian consume demo/orders/created --from earliest --count 10
        meridian consume demo/orders/created -s billing --type shared --json
        meridian consume demo/orders/created -s billing --service-url pulsar://localhost:26650 --timeout 5s
      """)

  enum SharedType: String, CaseIterable, ExpressibleByArgument {
    case exclusive, shared, failover
    case keyShared = "key_shared"

    var subscriptionType: SubscriptionType {
      switch self {
      case .exclusive: .exclusive
      case .shared: .shared
      case .failover: .failover
      case .keyShared: .keyShared
      }
    }
  }

  @Argument(help: "Topic: persistent://tenant/namespace/topic, tenant/namespace/topic, or a name in public/default.")
  var topic: TopicArgument
  @Option(name: .shortAndLong, help: "Name of the subscription.") var subscription: String?
  @Option(name: .shortAndLong, help: "Subscription type.") var type = SharedType.exclusive
  @Option(name: [.customShort("n"), .long], help: "Exit after this many messages.") var count: Int?
  @Option(help: ArgumentHelp("Exit when no message arrives for this duration.", valueName: "duration"))
  var timeout: DurationArgument?
  @Option(help: "Initial position of a new subscription: earliest or latest.")
  var from = InitialPosition.latest
  @Flag(help: "Print one JSON object per line for each message.") var json = false
  @Flag(help: "Print each message's ID and metadata before its payload.") var showMetadata = false
  @Flag(name: .customLong("no-ack"), help: "Do not acknowledge the messages.") var noAck = false
  @Option(help: "Receiver queue size, in messages.") var queueSize = 1000
  @OptionGroup(title: "Connection") var connection: ClientOptions
  @OptionGroup(title: "Connection") var localMesh: MeshDataOption

  func validate() throws {
    try topic.checkForClients()
    if let subscription { try Arguments.checkNew(subscription, "--subscription") }
    if let count, count < 1 { throw ValidationError("--count must be 1 or more") }
    if queueSize < 1 { throw ValidationError("--queue-size must be 1 or more") }
    if subscription == nil, type != .exclusive { throw ValidationError("--type requires a subscription (-s)") }
  }

  func run() async throws {
    let interrupt = Interrupt.install()
    let printed = NIOLockedValueBox(0)
    let lastWord = LastWord { "Interrupted: \(Self.printed(printed.withLockedValue { $0 }))" }
    let (client, address) = try connection.makeClient(data: localMesh.data, patience: timeout?.amount)
    do {
      let source = try await lastWord.connecting(to: address) { try await open(client) }
      let ending = Task(on: MultiThreadedEventLoopGroup.singleton.next()) {
        await interrupt.wait()
        await source.close()
      }
      defer { ending.cancel() }
      let received = try await consume(source, interrupt) { count in printed.withLockedValue { $0 = count } }
      await source.close()
      await client.close()
      lastWord.leaveToCommand()
      if let code = interrupt.exitCode {
        Output.note("Interrupted: \(Self.printed(received))\n")
        throw code
      }
      if let count, received < count {
        Output.note("\(received) of \(count) messages arrived before the timeout\n")
        throw ExitCode.failure
      }
    } catch let error as PulsarClientError {
      await client.close()
      throw CommandFailure("\(address): \(error)")
    } catch {
      await client.close()
      throw error
    }
  }

  private static func printed(_ count: Int) -> String {
    count == 1 ? "1 message was printed" : "\(count) messages were printed"
  }

  private enum Source: Sendable {
    case consumer(Consumer)
    case reader(Reader)

    func receive(atMost count: Int, timeout: TimeAmount?) async throws -> [ReceivedMessage] {
      switch self {
      case .consumer(let consumer): return try await consumer.receive(atMost: count, timeout: timeout)
      case .reader(let reader):
        guard let timeout else { return [try await reader.next()] }
        return try await reader.next(timeout: timeout).map { [$0] } ?? []
      }
    }

    func close() async {
      switch self {
      case .consumer(let consumer): await consumer.close()
      case .reader(let reader): await reader.close()
      }
    }
  }

  private func open(_ client: PulsarClient) async throws -> Source {
    guard let subscription else {
      return .reader(
        try await client.reader(
          topic: topic.name, start: from == .earliest ? .earliest : .latest, receiverQueueSize: queueSize))
    }
    var configuration = ConsumerConfiguration()
    configuration.subscriptionType = type.subscriptionType
    configuration.initialPosition = from
    configuration.receiverQueueSize = count.map { min($0, queueSize) } ?? queueSize
    return .consumer(
      try await client.consumer(topic: topic.name, subscription: subscription, configuration: configuration))
  }

  /// - Parameter note: told how many messages were printed.
  private func consume(
    _ source: Source, _ interrupt: Interrupt, note: (_ printed: Int) -> Void
  ) async throws -> Int {
    var received = 0
    var output = OutputBuffer()
    while received < count ?? .max, !interrupt.isSet {
      let messages: [ReceivedMessage]
      do {
        messages = try await source.receive(
          atMost: min(200, (count ?? .max) - received), timeout: timeout?.amount)
      } catch PulsarClientError.closed {
        break
      }
      if messages.isEmpty { break }
      for message in messages {
        try print(message, to: &output)
        received += 1
      }
      // Only what was printed is acknowledged.
      guard output.flush() else { break }
      note(received)
      if !noAck, case .consumer(let consumer) = source {
        for message in messages { consumer.acknowledge(message) }
      }
    }
    return received
  }

  private func print(_ message: ReceivedMessage, to output: inout OutputBuffer) throws {
    if json {
      output.add(line: try JSONOutput.line(MessageDocument(message)))
      return
    }
    if showMetadata {
      var parts = ["-- \(message.id)", "published \(message.publishTimeMs)", "by \(message.producerName)"]
      if let key = message.key { parts.append("key \(key)") }
      if let region = message.replicatedFrom { parts.append("from region \(region)") }
      if message.redeliveryCount > 0 { parts.append("redelivery \(message.redeliveryCount)") }
      parts += message.properties.map { "\($0.key)=\($0.value)" }
      output.add(line: parts.joined(separator: "  ").printable.utf8)
    }
    if output.isTerminal {
      // A line break in a payload could imitate a line of metadata.
      output.add(line: String(printable: message.payload.readableBytesView, keepingLayout: !showMetadata).utf8)
    } else {
      output.add(line: message.payload.readableBytesView)
    }
  }
}

/// A message as `consume --json` prints it.
private struct MessageDocument: Encodable {
  let id: String
  let topic: String
  let key: String?
  /// The exact bytes of a key that is not UTF-8.
  let keyBase64: String?
  let properties: NameMap<String>
  /// The exact bytes of the properties that are not UTF-8.
  let propertiesBase64: [String: String]?
  let payload: String?
  let payloadBase64: String?
  let producer: String
  let sequenceId: UInt64
  let publishTimeMs: Int64
  let eventTimeMs: Int64?
  let redeliveryCount: Int
  let replicatedFrom: String?

  init(_ message: ReceivedMessage) {
    id = "\(message.id)"
    topic = message.topic
    key = message.key
    keyBase64 = message.keyBytes.flatMap { ByteString(bytes: $0).base64IfBinary }
    propertiesBase64 = message.properties.base64OfBinary
    properties = NameMap(message.properties.map { ($0.key, $0.value) })
    let bytes = Array(message.payload.readableBytesView)
    payload = String(validating: bytes, as: UTF8.self)
    payloadBase64 = payload == nil ? Data(bytes).base64EncodedString() : nil
    producer = message.producerName
    sequenceId = message.sequenceID
    publishTimeMs = message.publishTimeMs
    eventTimeMs = message.eventTimeMs == 0 ? nil : message.eventTimeMs
    redeliveryCount = message.redeliveryCount
    replicatedFrom = message.replicatedFrom
  }
}
