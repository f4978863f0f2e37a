import EventLoops
import Glibc

/// One broker with many idle clients and one active producer. The simulated network needs no file descriptors.
public final class ConnectionSimulation {
  /// What a run measures.
  public enum Figure: String, Sendable {
    /// The clients that are connected. It is reported repeatedly.
    case connections
    /// CPU time, in seconds, to connect all clients.
    case connectSeconds
    /// Heap memory for the broker's end, the client's end and the simulated network together.
    case bytesPerConnection
    /// CPU time for a ping and its answer, on both ends. It includes the producer's work.
    case microsecondsPerPing
    /// The producer's p99 in virtual milliseconds, without the idle clients.
    case aloneP99Ms
    /// The producer's p99 in virtual milliseconds, with the idle clients.
    case crowdedP99Ms
  }

  /// Clients that connect at once. It is below `maxPendingConnections`.
  private static let wave: Int = 1000
  /// Three keep-alive intervals of a simulated broker, which closes a silent connection after two.
  private static let idleTime: TimeAmount = .seconds(9)
  private static let messages: Int64 = 300

  private let count: Int
  private let mesh: TopicSimulation

  /// A run with the given number of idle clients.
  public init(connections: Int) {
    var shape: MeshShape = MeshShape()
    shape.brokers = 1
    count = connections
    mesh = TopicSimulation(shape, Stage(seed: 1, isVerbose: false))
  }

  /// Reports each figure as soon as it is known. Throws if a client is disconnected or a message gets no receipt.
  public func run(report: (Figure, Double) -> Void) throws {
    try mesh.start()
    let region: RegionLife = mesh.regions[0]
    report(.aloneP99Ms, try publish(in: region))

    let clients: IdleClients = IdleClients(of: region.brokers[0], in: region)
    let heap: Int = ProcessMemory.now().used
    var start: Double = Self.cpuSeconds
    while clients.connected < count {
      let goal: Int = min(count, clients.connected + Self.wave)
      clients.add(goal - clients.connected)
      // Spread over one keep-alive interval, so that the pings are spread as well.
      mesh.stage.world.advanceTime(by: .milliseconds(Int64(max(20, 3000 * Self.wave / max(count, Self.wave)))))
      try mesh.stage.run(atMost: .seconds(10)) { clients.connected < goal ? "clients are connecting" : nil }
      report(.connections, Double(clients.connected))
    }
    report(.connectSeconds, Self.cpuSeconds - start)
    report(.bytesPerConnection, Double(ProcessMemory.now().used - heap) / Double(count))

    let pings: Int = clients.pings
    start = Self.cpuSeconds
    report(.crowdedP99Ms, try publish(in: region))
    report(.microsecondsPerPing, (Self.cpuSeconds - start) * 1e6 / Double(max(1, clients.pings - pings)))
    report(.connections, Double(clients.connected))
  }

  /// Publishes at a steady rate for `idleTime`. Returns the p99 of the time to a receipt, in milliseconds.
  private func publish(in region: RegionLife) throws -> Double {
    var waits: [Int64] = []
    mesh.history.onReceipt = { [stage = mesh.stage] record in waits.append((stage.now - record.publishedAt).nanoseconds)
    }
    for number in 1...Self.messages {
      mesh.stage.after(.nanoseconds(Self.idleTime.nanoseconds * number / Self.messages)) {
        region.application?.publish(.plain)
      }
    }
    try mesh.stage.run(atMost: .seconds(30)) { waits.count < Self.messages ? "messages have no receipt" : nil }
    return Double(waits.sorted()[waits.count * 99 / 100]) / 1e6
  }

  private static var cpuSeconds: Double { Double(clock()) / 1e6 }
}
