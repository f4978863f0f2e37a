import Commands
import EventLoops
import Glibc
import Inputs
import PulsarClient
import PulsarWire
import Transport

/// `meridian produce`: publishes messages.
struct ProduceCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "produce", abstract: "Publish messages to a topic.",
    discussion: """
      The messages are the arguments, the lines of --file, --count generated payloads of --size, or the lines of
      standard input. On Ctrl-C or SIGTERM, it reports what was published and exits with 130 or 143 within a second.

      Examples:

        meridian produce demo/orders/created 'order 1' 'order 2' --key customer-7
        tail -f orders.jsonl | meridian produce demo/orders/created --compression zstd
        meridian produce demo/orders/created --count 100000 --size 1kib --rate 5000
        meridian produce demo/orders/created --file catalogue.bin --whole --chunking
      """)

  @Argument(help: "Topic: persistent://tenant/namespace/topic, tenant/namespace/topic, or a name in public/default.")
  var topic: TopicArgument
  @Argument(help: "Messages.") var messages: [String] = []
  @Option(help: ArgumentHelp("Publish the lines of this file (- is standard input).", valueName: "file"))
  var file: String?
  @Flag(help: "Publish the file, or standard input, as one message.") var whole = false
  @Option(help: "Number of generated messages, or number of times to publish each given message.") var count: Int?
  @Option(help: ArgumentHelp("Size of a generated message.", valueName: "size")) var size = SizeArgument(100)
  @Option(help: "Maximum rate in messages per second.") var rate: Double?
  @Option(name: .shortAndLong, help: "Key to set on every message.") var key: String?
  @Option(
    name: [.customShort("p"), .customLong("property")],
    help: ArgumentHelp("Property to set on every message. Can be repeated.", valueName: "name=value"))
  var properties: [String] = []
  @Option(help: "Comma-separated regions to replicate the messages to, or `local` for this region only.")
  var replicateTo: String?
  @Option(help: ArgumentHelp("Producer name; deduplication requires the same name on every run.", valueName: "name"))
  var producerName: String?
  @Flag(help: "Split messages above the broker's size limit into chunks, which consumers reassemble.")
  var chunking = false
  @Option(help: ArgumentHelp("Maximum chunk size (with --chunking).", valueName: "size"))
  var chunkMaxMessageSize: SizeArgument?
  @OptionGroup(title: "Batches") var batching: BatchingOptions
  @OptionGroup(title: "Connection") var connection: ClientOptions
  @OptionGroup(title: "Connection") var localMesh: MeshDataOption
  @Flag(help: "Print the summary as JSON.") var json = false
  @Flag(inversion: .prefixedNo, help: "Show a progress bar when the output is a terminal.") var progress = true

  func validate() throws {
    try topic.checkForClients()
    if let count, count < 1 { throw ValidationError("--count must be 1 or more") }
    if let rate, !(rate > 0) { throw ValidationError("--rate must be greater than 0") }
    if let bad = properties.first(where: { !$0.contains("=") }) {
      throw ValidationError("property `\(bad)` must be name=value")
    }
    if let chunkMaxMessageSize, !chunking || chunkMaxMessageSize.bytes < 1 {
      throw ValidationError("--chunk-max-message-size must be 1 or more, and requires --chunking")
    }
    if !messages.isEmpty, file != nil { throw ValidationError("specify messages or --file, not both") }
    if let replicateTo, ListText.read(replicateTo).isEmpty {
      throw ValidationError("--replicate-to must list a region; use `local` for this region only")
    }
    if !messages.isEmpty, whole { throw ValidationError("--whole needs --file or standard input, not messages") }
  }

  func run() async throws {
    let interrupt = Interrupt.install()
    let tally = ProduceTally(topic: topic.name)
    let lastWord = LastWord { "Interrupted: \(tally.summary.sentence)" }
    let (client, address) = try connection.makeClient(data: localMesh.data)
    do {
      try await publish(client, address, interrupt, lastWord, tally)
      await client.close()
    } catch let error as PulsarClientError {
      await client.close()
      throw CommandFailure("\(address): \(error)")
    } catch {
      await client.close()
      throw error
    }
    lastWord.leaveToCommand()
    let summary = tally.summary
    if json { try JSONOutput.print(summary) } else { print(summary.sentence) }
    if let code = interrupt.exitCode { throw code }
    if summary.failed > 0 { throw ExitCode.failure }
  }

  private func publish(
    _ client: PulsarClient, _ address: String, _ interrupt: Interrupt, _ lastWord: LastWord, _ tally: ProduceTally
  ) async throws {
    var configuration = batching.configuration
    configuration.name = producerName
    configuration.chunkingEnabled = chunking
    configuration.chunkMaxMessageSize = chunkMaxMessageSize?.bytes
    let regions = self.regions
    if let regions, !regions.isEmpty {
      configuration.properties = [MessageProperty(key: ProducerProperty.regions, value: regions.joined(separator: ","))]
    }
    // A file that cannot be read is told before anything is connected.
    var source = try PayloadSource(self)
    let producer = try await lastWord.connecting(to: address) {
      try await client.producer(topic: topic.name, configuration: configuration)
    }
    var pacer = rate.map { Pacer(rate: $0) }
    var bar = ProgressBar(total: source.total)
    // The line would overwrite messages that are being typed.
    if progress, source.total != nil || (file ?? "-") != "-" || isatty(STDIN_FILENO) == 0 {
      ProgressLine.begin("Publishing", json: json)
    }
    tally.begin()
    var handed = 0
    while !interrupt.isSet, let payload = try await source.next(interrupt) {
      if let due = pacer?.next() {
        let rest = due - .now
        if rest > .milliseconds(100) {
          await interrupt.wait(atMost: rest)
          if interrupt.isSet { break }
        } else if rest > .zero {
          try await pause(for: rest)
        }
      }
      var message = Message(payload, key: key, properties: messageProperties)
      message.replicateTo = regions
      let bytes = payload.readableBytes
      let number = handed + 1
      while !producer.enqueue(message, completion: { tally.note($0, number: number, bytes: bytes) }) {
        await producer.waitForRoom(for: message)
      }
      handed += 1
      tally.handed(handed)
      if handed & 63 == 0 || rate != nil {
        let (stored, failure) = tally.progress
        bar.update(stored)
        if let failure, failure.isFinal { break }
      }
    }
    try await producer.flush()
    ProgressLine.end()
  }

  /// The regions that get the messages; none of the others for `local`, all of the topic's if nothing was said.
  private var regions: [String]? {
    replicateTo.map { text in
      let regions = ListText.read(text)
      return regions.map { $0.lowercased() } == ["local"] ? [] : regions
    }
  }

  private var messageProperties: [MessageProperty] {
    properties.map { text in
      let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      return MessageProperty(key: String(parts[0]), value: parts.count > 1 ? String(parts[1]) : "")
    }
  }
}

extension PulsarClientError {
  /// Whether every later message will fail too.
  fileprivate var isFinal: Bool {
    switch self {
    case .terminated, .fenced, .closed: true
    default: false
    }
  }
}
