import AdminClient
import Bytes
import Catalog
import EventLoops
import Inputs
import Transport

/// Connects to one host of the region's own public address. It sends no credential and no command, so it needs no grant
/// and leaves no audit record.
struct AddressProbe: Sendable {
  private final class Hangup: ConnectionOwner {
    func opened(_ connection: Connection) {}
    func received(_ bytes: ByteBuffer, on connection: Connection) {}
    func closed(_ connection: Connection, reason: (any Error)?) {}
  }

  private static let mostHosts: Int = 32
  private static let timeout: TimeAmount = .seconds(3)

  private let host: String
  private let port: Int
  private let tls: TLSContext?

  /// - Parameter server: a port may require a certificate, so the probe shows the one that the broker shows to everyone.
  static func all(of address: BrokerAddress, server: TLSConfiguration?) throws -> [AddressProbe] {
    var configuration: TLSConfiguration = TLSConfiguration()
    configuration.verification = .none
    if let server, server.clientAuth == .required {
      (configuration.certificateChainFile, configuration.privateKeyFile) = (
        server.certificateChainFile, server.privateKeyFile
      )
    }
    let tls: TLSContext? = address.serviceURLTLS.isEmpty ? nil : try TLSContext(configuration, role: .client)
    let all: [AddressProbe] =
      PortProbe.endpoints(of: address.serviceURLTLS).map { AddressProbe(host: $0.host, port: $0.port, tls: tls) }
      + PortProbe.endpoints(of: address.serviceURL).map { AddressProbe(host: $0.host, port: $0.port, tls: nil) }
    return Array(all.prefix(mostHosts))
  }

  var name: String { "\(HostText(host: host, port: port))" }

  var endpoint: HostPort { HostPort(host: host, port: port) }

  /// The DNS names in the host's certificate; nil if it does not answer. Go ignores the common name, so that does not count.
  func certificateNames(on loop: any EventLoop) async -> [String]? {
    // Another watch reports why a host does not answer.
    try? await withTimeout(Self.timeout, on: loop, cancels: false) { () async throws -> [String] in
      let connection: Connection = try await connect(on: loop)
      return try await loop.submit { () throws -> [String] in
        defer { connection.close() }
        guard let names = PresentedNames.of(connection) else { throw ConnectionError.closed }
        return names
      }.get()
    }
  }

  /// Nil if the host answers.
  func problem(on loop: any EventLoop) async -> String? {
    do {
      try await withTimeout(Self.timeout, on: loop, cancels: false) {
        let connection: Connection = try await connect(on: loop)
        // A port forwarder accepts a connection even if nothing is behind it, and then closes it.
        await pauseUnlessCancelled(for: .milliseconds(250))
        try await loop.submit {
          defer { connection.close() }
          guard tls != nil || connection.isActive else { throw ConnectionError.closed }
        }.get()
      }
      return nil
    } catch { return ErrorText.describe(error) }
  }

  private func connect(on loop: any EventLoop) async throws -> Connection {
    try await Connection.connect(host: host, port: port, on: loop, timeout: Self.timeout, tls: tls) { _ in Hangup() }
      .get()
  }
}
