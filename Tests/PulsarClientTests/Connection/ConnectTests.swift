import Bytes
import EventLoops
import PulsarWire
import Telemetry
import TestSupport
import Testing
import Transport

@testable import PulsarClient

/// Every way in which connecting can end, against a broker that the test plays.
@Suite("Connecting", .oneCore)
struct ConnectTests {
  private let logger = Logger(label: "test", factory: { _ in SwiftLogNoOpLogHandler() })

  private func connect(
    _ port: Int, _ loop: any EventLoop, timeout: TimeAmount = .seconds(10), tls: TLSContext? = nil
  ) async throws -> PulsarConnection {
    var options = ConnectionOptions()
    options.connectionTimeout = timeout
    options.tls = tls
    let address = ServiceAddress(host: "127.0.0.1", port: port, isTLS: tls != nil)
    return try await PulsarConnection.connect(to: address, options: options, on: loop, logger: logger).get()
  }

  private func failure(
    _ answer: ByteBuffer?, closes: Bool = false, timeout: TimeAmount = .seconds(10)
  ) async throws -> PulsarClientError? {
    var failure: PulsarClientError?
    try await FakeBroker.with(answer: answer, closes: closes) { port, loop in
      failure = await #expect(throws: PulsarClientError.self) { _ = try await connect(port, loop, timeout: timeout) }
    }
    return failure
  }

  @Test func anImpossiblePartitionCountIsAFinalError() throws {
    let largest = try PulsarClient.partitionCount(1_000_000, of: "t")
    #expect(largest == 1_000_000)
    let error = #expect(throws: PulsarClientError.self) { _ = try PulsarClient.partitionCount(.max, of: "t") }
    #expect(error?.isRetryable == false)
  }

  @Test("CONNECTED makes a connection; its end fails what waits, and says who closed it")
  func connected() async throws {
    var connected = ProtoCommandConnected()
    connected.serverVersion = "fake"
    connected.maxMessageSize = 1234
    let answer = try FakeBroker.frame(ProtoBaseCommand.with { ($0.type, $0.connected) = (.connected, connected) })
    try await FakeBroker.with(answer: answer) { port, loop in
      let connection = try await connect(port, loop)
      #expect(connection.maxMessageSize == 1234 && connection.isActive)
      let request = loop.flatSubmit {
        let request = connection.request(ProtoBaseCommand.with { $0.type = .ping }, id: 1)
        connection.close()
        return request
      }
      await #expect(throws: PulsarClientError.closed) { _ = try await request.get() }
      try await connection.closeFuture.get()
      #expect(!connection.isActive)
    }
  }

  @Test("A broker that takes larger messages than others may send them")
  func largerMessages() async throws {
    var connected = ProtoCommandConnected()
    connected.serverVersion = "fake"
    connected.maxMessageSize = 12_000_000
    var answer = try FakeBroker.frame(ProtoBaseCommand.with { ($0.type, $0.connected) = (.connected, connected) })
    // A frame of 9 MB begins, and the connection ends.
    answer.writeInteger(UInt32(9_000_000))
    answer.writeInteger(UInt32(10))
    try await FakeBroker.with(answer: answer, closes: true) { port, loop in
      let connection = try await connect(port, loop)
      try? await connection.closeFuture.get()
      let failure = await #expect(throws: PulsarClientError.self) {
        _ = try await loop.flatSubmit { connection.request(ProtoBaseCommand.with { $0.type = .ping }, id: 1) }.get()
      }
      #expect(failure.map { "\($0)" }?.contains("closed the connection") == true)
    }
  }

  @Test("Of several hosts, the first that can be reached is connected to")
  func hosts() async throws {
    var connected = ProtoCommandConnected()
    connected.serverVersion = "fake"
    let answer = try FakeBroker.frame(ProtoBaseCommand.with { ($0.type, $0.connected) = (.connected, connected) })
    try await FakeBroker.with(answer: answer) { port, loop in
      let address = try ServiceAddress("PULSAR://127.0.0.1:1, 127.0.0.1:\(port)/")
      #expect("\(address)" == "pulsar://127.0.0.1:1,127.0.0.1:\(port)")
      let connection = try await PulsarConnection.connect(
        to: address, options: ConnectionOptions(), on: loop, logger: logger
      ).get()
      #expect(connection.address == ServiceAddress(host: "127.0.0.1", port: port, isTLS: false))
      loop.execute { connection.close() }
      try await connection.closeFuture.get()
    }
  }

  @Test("What is no service URL is shown with what is one")
  func noServiceURL() {
    #expect { try ServiceAddress("http://localhost:8080") } throws: {
      "\($0)" == "`http://localhost:8080` has the unsupported scheme `http`"
        + "; use pulsar://host:6650 or pulsar+ssl://host:6651"
    }
  }

  @Test("An error of the broker is passed on")
  func refused() async throws {
    var error = ProtoCommandError()
    (error.requestID, error.error, error.message) = (0, .authenticationError, "who are you?")
    let failure = try await failure(FakeBroker.frame(ProtoBaseCommand(error)))
    #expect(failure == .broker(.authenticationError, "who are you?"))
  }

  @Test("What is no broker is told apart from one that is silent", .virtualTime)
  func noBroker() async throws {
    #expect("\(try await failure(ByteBuffer(string: "SSH-2.0-x\r\n")) as Any)".contains("sent an invalid Pulsar frame"))
    let admin = try await failure(ByteBuffer(string: "HTTP/1.1 400"))
    #expect("\(admin as Any)".contains("is an HTTP admin port") && admin?.isRetryable == false)
    #expect("\(try await failure(nil, closes: true) as Any)".contains("closed the connection before it answered"))
    #expect("\(try await failure(nil, timeout: .milliseconds(50)) as Any)".contains("did not answer CONNECT"))
  }

  @Test("A port where nobody listens says so")
  func nobody() async throws {
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let port = try await freePort()
    let error = await #expect(throws: PulsarClientError.self) { _ = try await connect(port, group.next()) }
    #expect("\(error as Any)".contains("connection refused"))
    try await group.shutdownGracefully()
  }

  @Test("A certificate that is not trusted is no matter for another try")
  func certificate() async throws {
    try await TemporaryDirectory.with { directory in
      let authority = try CertificateAuthority()
      let files = try authority.issueFiles(name: "broker", directory: directory.path, commonName: "broker")
      let identity = TLSConfiguration(
        certificateChainFile: files.certificateFile, privateKeyFile: files.privateKeyFile)
      let server = try TLSContext(identity, role: .server)
      try await FakeBroker.with(answer: nil, tls: server) { port, loop in
        let client = try TLSContext(TLSConfiguration(), role: .client)
        let error = await #expect(throws: PulsarClientError.self) { _ = try await connect(port, loop, tls: client) }
        #expect(error?.isRetryable == false && "\(error as Any)".contains("TLS with"))
      }
    }
  }
}
