import EventLoops
import HTTP
import Inputs
import MetadataStore
import Ownership
import Proxy
import Telemetry
import Transport

/// One address for a whole region. It keeps nothing, so any number of them may run.
package struct ProxyProcess: Sendable {
  /// Its name among the region's members; nil to stay unlisted.
  package var name: String?
  package var bindAddress = "0.0.0.0"
  /// Nil for a plaintext port that is closed.
  package var port: Int? = 6650
  package var tlsPort = 6651
  package var adminPort: Int? = 8080
  package var adminTLSPort: Int?
  /// Without a certificate there are no TLS ports.
  package var tls = TLSConfiguration()
  package var usesTLSWithBrokers = false
  package var isKnownToBeOpen = false
  package var options = ProxyService.Options()
  /// Nil: optional if the Pulsar ports expect the header, and otherwise off.
  package var adminProxyProtocol: ProxyProtocolMode?
  /// They stay open while the region is closed to clients, because links use them.
  private var forwards: [ForwardedPort] = []

  package init() {}

  /// Adds a port that passes its connections on unchanged, from `PORT=HOST:PORT`.
  package mutating func forward(_ text: String) throws(InputError) {
    let new: ForwardedPort = try ForwardedPort(text)
    let own: [Int?] = [port, adminPort] + (tls.certificateChainFile == nil ? [] : [tlsPort, adminTLSPort])
    guard !own.contains(new.port), !forwards.contains(where: { $0.port == new.port }) else {
      throw InputError("the proxy already uses port \(new.port)")
    }
    forwards.append(new)
  }

  /// Reads a value for `adminProxyProtocol`.
  package static func readMode(_ text: String) throws(InputError) -> ProxyProtocolMode {
    try ProxyProtocolMode(rawValue: WordText.read(text, of: ProxyProtocolMode.allCases.map(\.rawValue))) ?? .off
  }

  /// Returns what runs, when clients are served.
  package func start(metadata: any MetadataStore, group: any EventLoopGroup, logger: Logger) async throws -> Assembly {
    try await Assembly.start(logger) { parts in
      parts.add("the metadata store") {
        metadata.prepareForShutdown()
        try await metadata.close()
      }
      var (server, client) = (tls, tls)
      (server.verification, client.clientAuth) = (.none, .none)
      let guests: GuestTrust = GuestTrust(metadata, logger: logger)
      server.guestAuthorities = guests.authorities
      let front = try tls.certificateChainFile.map { _ in try TLSContext(server, role: .server) }
      let back = usesTLSWithBrokers ? try TLSContext(client, role: .client) : nil
      let certificates = CertificateWatch(
        "the proxy", logger: logger, ends: { [front?.certificateEnd].compactMap { $0 } },
        {
          try [front, back].map { try $0?.reloadIfChanged() }.contains(true)
        })
      parts.add("background maintenance") { certificates.cancel() }
      let watch = RegionWatch(metadata, on: group.next(), logger: logger)
      try await watch.start()
      parts.add("the broker watch") { watch.stop() }
      try await guests.start(in: parts, on: group.next())
      let service = ProxyService(options, watch: watch, brokerTLS: back, logger: logger)
      try await open(port, tlsPort, front) { port, tls in
        let listener: ClientPort = try await ClientPort(following: watch, on: group.next(), logger: logger) {
          try await service.listen(host: bindAddress, port: port, tls: tls, group: group)
        }
        parts.add("port \(port)") { await listener.close() }
      }
      for forward in forwards {
        try await open(forward.port, nil, nil) { port, _ in
          let listener: Listener = try await forward.listen(host: bindAddress, for: service, group: group)
          parts.add("port \(port)") { try await listener.close().get() }
        }
      }
      // The admin ports report readiness, so they are bound last, and neither answers before the other listens.
      let opening: EventLoopPromise<Void> = group.next().makePromise()
      do {
        try await open(adminPort, adminTLSPort, front) { port, tls in
          var http = HTTPServerConfiguration().sharing(options.arrivals)
          http.proxyProtocol = adminProxyProtocol ?? (options.expectsHeader ? .optional : .off)
          let server = try await HTTPServer.start(
            host: bindAddress, port: port, tls: tls, configuration: http, group: group
          ) {
            guard (try? await opening.futureResult.get()) != nil else { return HTTPResponse(status: 503) }
            return await service.respond(to: $0, on: group.any())
          }
          parts.add("port \(port)") { await server.stop() }
        }
        opening.succeed(())
      } catch {
        opening.fail(error)
        throw error
      }
      if let name {
        await MemberUpkeep(metadata: metadata, parts: parts, loop: group.next(), logger: logger).start(
          proxy: name, watch: watch, usesTLS: usesTLSWithBrokers)
      }
      let probe = Task(on: group.next()) { [warnings = StartNotice.warnings(self)] in
        guard !warnings.isEmpty, await service.isRegionOpen(on: group.any()) else { return }
        for line in warnings { logger.warning("\(line)") }
      }
      parts.add("the probe") { probe.cancel() }
      return parts
    }
  }

  private func open(
    _ plain: Int?, _ secure: Int?, _ tls: TLSContext?, _ listen: (Int, TLSContext?) async throws -> Void
  )
    async throws
  {
    var ports: [(Int, TLSContext?)] = plain.map { [($0, nil)] } ?? []
    if let secure, let tls { ports.append((secure, tls)) }
    for (port, tls) in ports {
      do { try await listen(port, tls) } catch {
        throw RegionError("failed to listen on \(bindAddress):\(port): \(ErrorText.describe(error))")
      }
    }
  }
}
