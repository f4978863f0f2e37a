import Commands
import EventLoops
import MeshOperations
import PulsarClient
import Transport

/// `meridian perf consume`: how fast a region delivers messages.
struct PerfConsumeCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "consume", abstract: "Benchmark consuming.",
    discussion: "Example: meridian perf consume demo/perf/t --from earliest --consumers 2 --json")

  @Argument(help: "Topic.") var topic: String
  @Option(help: "Number of topics. If there is more than one, a suffix (-0, -1, ...) is appended to the name of each.")
  var topics = 1
  @Option(name: .shortAndLong, help: "Name of the subscription.") var subscription = "perf"
  @Option(help: "Number of consumers per topic; they share one subscription.") var consumers = 1
  @Option(help: "Initial position of a new subscription: earliest or latest.")
  var from = InitialPosition.latest
  @Option(help: "Receiver queue size: the number of messages to prefetch.") var queueSize = 1000
  @OptionGroup(title: "Measurement") var options: PerfOptions
  @OptionGroup(title: "Connection") var connection: ClientOptions

  func validate() throws {
    guard topics > 0, consumers > 0, queueSize > 0 else {
      throw ValidationError("--topics, --consumers and --queue-size must be 1 or more")
    }
  }

  func run() async throws {
    ProgressLine.begin("Running the benchmark", json: options.json)
    let interrupt = Interrupt.install()
    let lastWord = LastWord { "Interrupted: nothing was measured" }
    let machine = MachineLimits(cores: System.coreCount)
    let mesh = await options.meshStatus()
    let (client, address) = try connection.makeClient(
      data: mesh == nil || options.data == RegionResolver.defaultData ? nil : options.data, group: options.makeGroup())
    do {
      var configuration = ConsumerConfiguration()
      configuration.initialPosition = from
      configuration.receiverQueueSize = queueSize
      configuration.subscriptionType = consumers > 1 ? .shared : .exclusive
      var receivers: [(consumer: Consumer, recorder: LatencyRecorder)] = []
      try await lastWord.connecting(to: address) {
        for index in 0..<topics {
          for _ in 0..<consumers {
            let consumer: Consumer = try await client.consumer(
              topic: topics == 1 ? topic : "\(topic)-\(index)", subscription: subscription, configuration: configuration
            )
            receivers.append((consumer, LatencyRecorder()))
          }
        }
      }
      let running = receivers.map { receiver in
        Task(on: MultiThreadedEventLoopGroup.singleton.next()) {
          while let messages = try? await receiver.consumer.receive(atMost: 500) {
            let now = Clock.nowMs()
            receiver.recorder.record(count: messages.count) {
              (.milliseconds(max(0, now - messages[$0].publishTimeMs)), messages[$0].payload.readableBytes)
            }
            receiver.consumer.acknowledge(messages)
          }
        }
      }
      let recorders = receivers.map(\.recorder)
      let (seconds, processes) = try await options.measure(interrupt, mesh: mesh, recorders: recorders)
      let totals = LatencyRecorder.merge(recorders)
      var report = PerfReport(
        measurement: "consume",
        settings: ["topics": String(topics), "consumers": String(consumers), "queueSize": String(queueSize)])
      report.received = .init(messages: totals.count, bytes: totals.bytes, seconds: seconds)
      report.endToEndLatencyMs = .init(totals.histogram)
      report.processes = processes
      report.machine = machine
      try report.print(json: options.json, layout: options.tables.layout)
      lastWord.leaveToCommand()
      for receiver in receivers { await receiver.consumer.close() }
      for task in running { await task.value }
      await client.close()
      if let code = interrupt.exitCode { throw code }
      if totals.count == 0 { throw ExitCode.failure }
    } catch let error as PulsarClientError {
      await client.close()
      throw CommandFailure("\(address): \(error)")
    }
  }
}
