import AdminClient
import Catalog
import EventLoops
import Glibc
import Inputs
import Mesh
import MeshHealth
import MeshOperations
import PulsarClient
import Transport
import Verification

/// The demonstration behind `mesh up --demo`: a paced producer and a consumer in every region, and the live lag.
/// It ends by verifying the topic.
struct Demo {
  private static let messagesPerSecond = 50.0

  let directory: MeshDirectory
  let status: MeshStatus
  let interrupt: Interrupt

  func run() async throws {
    let topic = try findTopic()
    let regions = try status.regions.map {
      try DemoRegion(name: $0.name, serviceURL: $0.pulsarUrl, topic: topic, as: MeshTokens(in: directory).identity)
    }
    try await withThrowingTaskGroup(of: Void.self) { group in
      for region in regions {
        group.addTask { try await region.produce(rate: Self.messagesPerSecond, until: interrupt) }
        group.addTask { try await region.consume() }
      }
      group.addTask {
        await show(topic, regions)
        for region in regions { await region.close() }
      }
      do {
        try await group.waitForAll()
      } catch {
        interrupt.set()
        for region in regions { await region.close() }
        throw error
      }
    }
    try await verify(TopicName(topic))
  }

  private var endpoints: [RegionEndpoint] {
    let identity: AdminIdentity = MeshTokens(in: directory).identity
    return status.regions.map { RegionEndpoint(name: $0.name, adminURL: $0.adminUrl, identity: identity) }
  }

  private var consoleLines: [String] {
    guard let address: String = MeshStatusOutput.consoleLine(status) else { return [""] }
    let tokens: MeshTokens = MeshTokens(in: directory)
    guard tokens.identity.credential != nil else { return [address, ""] }
    return [address, "Sign in with the token in \(tokens.adminTokenURL)", ""]
  }

  private func verify(_ topic: TopicName) async throws {
    Output.lines(["", "meridian verify \(topic)   (Ctrl-C to skip)"])
    fflush(nil)
    ProgressLine.begin("Verifying", json: false)
    let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
    let run: Task<VerifyReport, any Error> = Task(on: loop) { [endpoints] in
      var operation: VerifyOperation = VerifyOperation(
        topic.namespace, topic: topic, in: RegionSet(endpoints, group: MultiThreadedEventLoopGroup.singleton))
      (operation.requiresAll, operation.timeout, operation.wait) = (false, .seconds(5), .seconds(5))
      return try await operation.run { _ in }
    }
    Signals.listen(to: [SIGINT, SIGTERM]) { _ in run.cancel() }
    do { Output.lines(VerifyOutput(report: try await run.value, layout: .standard).lines) } catch is CancellationError {
      return
    }
    fflush(nil)
  }

  /// `created` in the first namespace that is replicated.
  private func findTopic() throws -> String {
    guard let source = try TopologySource.last(in: directory) else {
      throw CommandFailure("there is no mesh in \(directory.path); start one with `meridian mesh up`")
    }
    let topology: Topology = try TopologyFile.parse(source.text, file: source.file)
    guard let namespace = topology.namespaces.first(where: { $0.regions.count > 1 }) else {
      throw CommandFailure("\(source.file) replicates no namespace; --demo requires at least one")
    }
    return "persistent://\(namespace.name)/created"
  }

  private func show(_ topic: String, _ regions: [DemoRegion]) async {
    let mesh = MeshClient(endpoints, timeout: .seconds(2))
    let collector = mesh.collector()
    let terminal = Terminal(isInteractive: Terminal.isOutputTerminal)
    let console: [String] = consoleLines
    if !terminal.isInteractive { Output.lines(console) }
    let trend: LiveTrend? = terminal.isInteractive ? LiveTrend(mesh, interval: .seconds(1)) : nil
    terminal.enter()
    defer { terminal.leave() }
    while !interrupt.isSet {
      let lag = await collector.collect(nowMs: Clock.nowMs)
      var style = LagScreen.Style(
        color: terminal.isInteractive, unicode: true, columns: terminal.isInteractive ? Terminal.size.columns : nil)
      style.trend = trend?.adding(lag)
      let screen = LagScreen(lag: lag, verdict: lag.verdict(), style: style)
      if terminal.isInteractive {
        terminal.draw(
          ["meridian demo   \(topic)   as of \(Clock.timeOfDay())   Ctrl-C to verify and exit"] + console
            + table(regions) + [""] + screen.lines)
        await interrupt.wait(atMost: .seconds(1))
      } else {
        let counts = regions.map { region in
          let counts = region.counts
          return "\(region.name) out \(counts.produced) in \(counts.consumedLocal)+\(counts.consumedRemote)"
        }
        print("\(Clock.timeOfDay())  \(counts.joined(separator: "  "))  \(screen.summary)")
        fflush(nil)
        await interrupt.wait(atMost: .seconds(3))
      }
    }
    mesh.close()
  }

  private func table(_ regions: [DemoRegion]) -> [String] {
    var table = Table([
      ("REGION", .left), ("PRODUCED", .right), ("CONSUMED LOCAL", .right), ("FROM OTHER REGIONS", .right),
      ("FAILED", .right),
    ])
    for region in regions {
      let counts = region.counts
      table.add(
        region.name, String(counts.produced), String(counts.consumedLocal), String(counts.consumedRemote),
        String(counts.failed))
    }
    return table.lines
  }
}

/// The producer and the consumer of one region.
private final class DemoRegion: Sendable {
  struct Counts {
    var produced = 0
    var failed = 0
    var consumedLocal = 0
    var consumedRemote = 0
  }

  let name: String
  private let topic: String
  private let client: PulsarClient
  private let state = NIOLockedValueBox(Counts())

  init(name: String, serviceURL: String, topic: String, as identity: AdminIdentity) throws {
    self.name = name
    self.topic = topic
    client = try PulsarClient(serviceURL: serviceURL, configuration: ClientConfiguration(as: identity))
  }

  var counts: Counts { state.withLockedValue { $0 } }

  func produce(rate: Double, until interrupt: Interrupt) async throws {
    var configuration = ProducerConfiguration()
    configuration.name = "demo-\(name)-\(Clock.nowMs())"
    do {
      let producer = try await client.producer(topic: topic, configuration: configuration)
      var pacer = Pacer(rate: rate)
      var number = 0
      while !interrupt.isSet {
        let rest = pacer.next() - .now
        if rest > .zero { try await pause(for: rest) }
        number += 1
        let message = Message("{\"order\":\(number),\"region\":\"\(name)\"}", key: "customer-\(number % 16)")
        // A region that cannot take it for a while shows as FAILED, and does not stop the demonstration.
        let isTaken = producer.enqueue(message) { [self] result in
          state.withLockedValue { counts in
            if case .success = result { counts.produced += 1 } else { counts.failed += 1 }
          }
        }
        if !isTaken { state.withLockedValue { $0.failed += 1 } }
      }
    } catch PulsarClientError.closed {
      return
    } catch let error as PulsarClientError {
      throw CommandFailure("region \(name): \(error)")
    }
  }

  func consume() async throws {
    var configuration = ConsumerConfiguration()
    configuration.subscriptionType = .shared
    do {
      let consumer = try await client.consumer(topic: topic, subscription: "demo", configuration: configuration)
      while true {
        let messages = try await consumer.receive(atMost: 100)
        for message in messages { consumer.acknowledge(message) }
        let remote = messages.count { $0.replicatedFrom != nil }
        state.withLockedValue { counts in
          counts.consumedRemote += remote
          counts.consumedLocal += messages.count - remote
        }
      }
    } catch PulsarClientError.closed {
      return
    } catch let error as PulsarClientError {
      throw CommandFailure("region \(name): \(error)")
    }
  }

  func close() async {
    await client.close()
  }
}
