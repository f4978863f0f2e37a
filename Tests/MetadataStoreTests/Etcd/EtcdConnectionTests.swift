import Bytes
import EventLoops
import HTTP
import Telemetry
import TestSupport
import Testing

@testable import MetadataStore

@Suite(.mostlyWaiting, .enabled(if: EtcdServer.program != nil, "etcd is not installed")) struct EtcdConnectionTests {
  private func open(_ port: Int) async throws -> EtcdStore {
    var configuration = EtcdConfiguration(endpoints: [.init(host: "127.0.0.1", port: port)])
    // Shorter than the 15 seconds in which pings find a silent connection.
    configuration.operationTimeout = .seconds(9)
    configuration.attemptTimeout = .milliseconds(1500)
    return try await EtcdStore.open(configuration, logger: Logger(label: "test"))
  }

  /// The lines of etcd's counter of finished calls that are not zero.
  private func finishedCalls(_ port: Int) async throws -> [String] {
    let connection = try await HTTPClientConnection.connect(
      host: "127.0.0.1", port: port, on: testLoops.next(), timeout: .seconds(20), maximumAnswer: 16 << 20)
    defer { connection.close() }
    let head = HTTPRequestHead(method: "GET", target: "/metrics", headers: HTTPHeaders([("Host", "etcd")]))
    return String(buffer: try await connection.send(head).body).split(separator: "\n")
      .filter { $0.hasPrefix("grpc_server_handled_total") && !$0.hasSuffix(" 0") }.map(String.init)
  }

  @Test func leaseRenewalsCountAsSuccessfulInEtcd() async throws {
    try await EtcdServer.with { server in
      let store = try await open(server.port)
      let lease = try await store.grantLease(ttl: .seconds(3))
      await eventually { try await finishedCalls(server.port).contains { $0.contains("LeaseKeepAlive") } }
      #expect(try await finishedCalls(server.port).filter { !$0.contains(#"grpc_code="OK""#) } == [])
      await lease.release()
      try await store.close()
    }
  }

  @Test func aSilentConnectionToTheOnlyAddressIsReplacedWithItsWatches() async throws {
    try await EtcdServer.with { server in
      let relay = try await TCPRelay.start(to: server.port)
      let store = try await open(relay.port)
      var events = try await store.watch(prefix: "/").makeAsyncIterator()
      try await relay.strand()
      try await store.put("/k", [1])
      #expect(await events.next()?.key == "/k")
      try await store.close()
      try await relay.stop()
    }
  }
}
