import Bytes
import EventLoops
import FoundationEssentials
import Glibc
import Mesh
import Telemetry
import Transport

/// How much one TLS stream carries along an emulated WAN path: the limit of any link over it.
enum TLSStreamProbe {
  /// Bytes a second that arrive at the far end.
  static func bytesPerSecond(shape: WANShape, for time: TimeAmount) async throws -> Double {
    let directory = FileManager.default.temporaryDirectory.path + "/meridian-tls-probe-\(getpid())"
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    // Files that stay behind do not spoil the measurement.
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let authority = try CertificateAuthority(commonName: "measurement", days: 1)
    let files = try authority.issueFiles(
      name: "server", directory: directory, commonName: "server", ipAddresses: ["127.0.0.1"], days: 1)
    let trust = "\(directory)/ca.crt"
    try Data(authority.certificatePEM.utf8).write(to: URL(filePath: trust))
    let server = try TLSContext(
      TLSConfiguration(certificateChainFile: files.certificateFile, privateKeyFile: files.privateKeyFile), role: .server
    )
    let client = try TLSContext(TLSConfiguration(trustRootsFile: trust), role: .client)

    let group = MultiThreadedEventLoopGroup.singleton
    let arrived = NIOLockedValueBox(0)
    let listener = try await Listener.bind(host: "127.0.0.1", port: 0, group: group, tls: server) { _ in
      ByteSink(arrived)
    }
    defer { listener.close() }
    guard let target = listener.localAddress else { throw CommandFailure("failed to measure TLS stream throughput") }
    let link = try await EmulatedLink.start(
      target: target, shape: shape, on: group.next(), logger: Logger(label: "perf"))
    let connection: Connection
    do {
      connection = try await Connection.connect(host: "127.0.0.1", port: link.port, on: group.next(), tls: client) {
        _ in ByteSource()
      }.get()
    } catch {
      await link.stop()
      throw CommandFailure("failed to measure TLS stream throughput: \(ErrorText.describe(error))")
    }
    // The path has to fill, and TCP to find its window, before the rate means anything.
    try await pause(for: .nanoseconds(shape.delay.nanoseconds * 4 + 500_000_000))
    let before = arrived.withLockedValue { $0 }
    let start = ContinuousClock.now
    try await pause(for: .nanoseconds(time.nanoseconds))
    let after = arrived.withLockedValue { $0 }
    let seconds = (ContinuousClock.now - start).inSeconds
    connection.close()
    await connection.closeFuture.settled()
    await link.stop()
    return Double(after - before) / seconds
  }

  /// Counts what arrives.
  private final class ByteSink: ConnectionOwner {
    private let arrived: NIOLockedValueBox<Int>

    init(_ arrived: NIOLockedValueBox<Int>) {
      self.arrived = arrived
    }

    func opened(_ connection: Connection) {}

    func received(_ bytes: ByteBuffer, on connection: Connection) {
      let count = bytes.readableBytes
      arrived.withLockedValue { $0 += count }
    }

    func closed(_ connection: Connection, reason: (any Error)?) {}
  }

  /// Keeps a fixed amount of bytes on their way to the socket.
  private final class ByteSource: ConnectionOwner, @unchecked Sendable {
    private let chunk = PayloadSource.payload(bytes: 128 << 10)

    func opened(_ connection: Connection) {
      for _ in 0..<32 { write(connection) }
    }

    func received(_ bytes: ByteBuffer, on connection: Connection) {}
    func closed(_ connection: Connection, reason: (any Error)?) {}

    private func write(_ connection: Connection) {
      let written = connection.eventLoop.makePromise(of: Void.self)
      written.futureResult.whenSuccess { self.write(connection) }
      connection.writeAndFlush(chunk, promise: written)
    }
  }
}
