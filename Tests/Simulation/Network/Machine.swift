import Bytes
import EventLoops
import Glibc
import Transport

/// One life of one process, with its ports and connections.
final class Machine: VirtualNetwork, @unchecked Sendable {
  let name: String
  let region: String
  let process: VirtualProcess
  let internet: Internet
  /// Sees everything that arrives.
  var tap: ((ByteBuffer) -> Void)?
  private(set) var isDead = false
  var wires: [SimulatedWire] = []
  private var ports: [Int: (group: any EventLoopGroup, accept: (any Wire, any EventLoop) -> Void)] = [:]

  init(_ name: String, in region: String, loops: Int = 1, _ internet: Internet) {
    self.name = name
    self.region = region
    self.internet = internet
    process = internet.stage.world.makeProcess(loops: loops)
    process.network = self
    internet.hosts[name] = self
  }

  func isMeant(by name: String?) -> Bool { name == nil || name == self.name || name == region }

  /// Whether it neither runs nor has been replaced, so that packets to it vanish.
  var isOff: Bool { isDead && internet.hosts[name] === self }

  /// Starts a task in the process.
  func run(_ body: @escaping @Sendable () async -> Void) { Task(on: process.next()) { await body() } }

  /// Repeats `body` until it succeeds.
  func persist(_ body: @escaping @Sendable () async throws -> Void) {
    run { [self] in
      do {
        try await body()
      } catch {
        internet.stage.note("\(name) tries again: \(error)")
        internet.stage.after(.milliseconds(300)) { self.persist(body) }
      }
    }
  }

  /// Nothing of it runs any more. After a loss of power its peers hear nothing, not even a reset.
  func crash(losesPower: Bool = false) {
    guard !isDead else { return }
    isDead = true
    process.isStopped = true
    ports = [:]
    for wire in wires where !losesPower { wire.close(resets: true) }
  }

  func listen(port: Int, group: any EventLoopGroup, accept: @escaping (any Wire, any EventLoop) -> Void) throws
    -> SocketAddress
  {
    guard ports[port] == nil else { throw SystemError(EADDRINUSE, "bind") }
    ports[port] = (group, accept)
    return try SocketAddress(ipAddress: "127.0.0.1", port: port)
  }

  func stopListening(port: Int) { ports[port] = nil }

  func connect(
    host: String, port: Int, on loop: any EventLoop, timeout: TimeAmount,
    completion: @escaping (Result<any Wire, ConnectionError>) -> Void
  ) {
    let stage = internet.stage
    let end = stage.now + timeout
    func attempt(pause: TimeAmount) {
      guard stage.now < end else { return completion(.failure(.connectTimeout(timeout))) }
      guard let peer = internet.hosts[host], let there = internet.delay(from: self, to: peer),
        let back = internet.delay(from: peer, to: self)
      else {
        return stage.after(min(pause, end - stage.now), on: loop) { attempt(pause: pause + pause) }
      }
      stage.after(there + back, on: loop) {
        guard let (group, accept) = peer.ports[port], port != 6650 || !self.internet.deadAddresses.contains(peer.region)
        else {
          return completion(.failure(.unreachable(host: host, port: port, codes: [ECONNREFUSED])))
        }
        let (near, far) = (SimulatedWire(self, loop), SimulatedWire(peer, group.next()))
        (near.other, far.other) = (far, near)
        self.internet.onAccept?(far)
        stage.after(there, on: far.loop) { accept(far, far.loop) }
        completion(.success(near))
      }
    }
    stage.after(.zero, on: loop) { attempt(pause: .seconds(1)) }
  }
}
