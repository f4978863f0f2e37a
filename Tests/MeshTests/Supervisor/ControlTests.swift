import EventLoops
import Glibc
import MeshOperations
import TestSupport
import Testing
import Transport

@testable import Mesh

@Suite(.oneCore) struct ControlTests {
  @Test func ordersAreAnsweredWithProgressAndReasons() async throws {
    try await TemporaryDirectory.with { temporary in
      let directory = MeshDirectory(path: temporary.path)
      let group = MultiThreadedEventLoopGroup.singleton
      let client = ControlClient(directory: directory, group: group)
      #expect(await !client.isReachable())
      let server = try await ControlServer.start(path: directory.controlSocket, group: group) { request, send in
        guard case .wan(let change) = request else { return .failed("not now") }
        for step in 1...3 { await send(.progress("step \(step)")) }
        return .done(change.from)
      }
      #expect(await client.isReachable())
      let progress = NIOLockedValueBox<[String]>([])
      let answer = try await client.call(.wan(WANChange(from: "us", to: "eu"))) { line in
        progress.withLockedValue { $0.append(line) }
      }
      guard case .done("us") = answer else { throw MeshError("\(answer)") }
      #expect(progress.withLockedValue { $0 } == ["step 1", "step 2", "step 3"])
      await #expect(throws: MeshError.self) { try await client.call(.status) }
      try await server.close().get()
    }
  }

  @Test func aMeshThatIsDownHasStoppedWhetherOrNotItSaidSo() async throws {
    try await TemporaryDirectory.with { temporary in
      let directory = MeshDirectory(path: temporary.path)
      let group = MultiThreadedEventLoopGroup.singleton
      let silent = try await Listener.bind(
        to: SocketAddress(unixDomainSocketPath: directory.controlSocket), group: group
      ) { connection in
        let stream = ConnectionStream(connection)
        Task(on: connection.eventLoop) {
          _ = try? await stream.read()
          connection.close()
        }
        return stream
      }
      let mesh = LocalMesh(directory: directory, group: group)
      try await mesh.down()
      await #expect(throws: MeshError.self) { try await mesh.status() }
      try await silent.close().get()
    }
  }

  @Test func whoHoldsTheSocketAndSaysNothingIsNoSupervisor() async throws {
    try await TemporaryDirectory.with { temporary in
      let directory = MeshDirectory(path: temporary.path)
      let group = MultiThreadedEventLoopGroup.singleton
      let silent = try await Listener.bind(
        to: SocketAddress(unixDomainSocketPath: directory.controlSocket), group: group
      ) { ConnectionStream($0) }
      let client = ControlClient(directory: directory, group: group, patience: .milliseconds(50))
      #expect(await !client.isReachable())
      await #expect(throws: ControlClient.Absence.silent) { try await client.call(.status) }
      try await silent.close().get()
    }
  }

  @Test func withoutItsSupervisorAMeshIsKnownAndStops() async throws {
    try await TemporaryDirectory.with { temporary in
      let directory = MeshDirectory(path: temporary.path)
      let mesh = LocalMesh(directory: directory, group: MultiThreadedEventLoopGroup.singleton)
      await #expect(throws: MeshError.self) { try await mesh.down() }
      let region = try ChildProcess(
        "/bin/sh", ["-c", "echo; read line"] + directory.regionArguments("us"), input: .pipe, output: .pipe)
      _ = try region.read(through: 10)
      let ports = [try await freePort(), try await freePort(), try await freePort()]
      var state = MeshState(
        topologyText: "regions: { us: { pulsar: \(ports[0]), pulsarTls: \(ports[1]), admin: \(ports[2]) } }",
        topologyFile: "mesh.yaml")
      state.processes["us"] = try ProcessIdentity.find(region.processID)
      try MeshStateFile(directory: directory).save(state)

      let status = try await mesh.status()
      #expect(status.regions.map(\.pid) == [region.processID] && status.regions.map(\.state) == ["silent"])
      #expect(status.problem?.contains("mesh up mesh.yaml") == true)
      await #expect(throws: MeshError.self) { try await mesh.change(WANChange(from: "us", to: "eu")) }
      try await mesh.down()
      #expect(try await region.end.get() == .signal(SIGINT))
      await #expect(throws: MeshError.self) { try await mesh.status() }
    }
  }
}
