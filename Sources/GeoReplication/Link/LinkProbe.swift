import Catalog
import Bytes
import EventLoops
import LinkWire
import PulsarClient
import PulsarWire
import Statistics
import Telemetry
import Transport

/// Makes short-lived connections to another region exactly as its link would, whether or not that link is running.
package struct LinkProbe: Sendable {
  /// Never started: it only supplies the connection settings.
  private let link: Link

  package init(to remote: String, from service: ReplicationService) {
    link = Link(
      remote: remote, region: service.region, incarnation: service.incarnation, policies: service.policies,
      configuration: service.configuration, on: service.group.next(), logger: service.logger)
  }

  /// Sends one link message. Does nothing if the other region does not support its kind.
  package func send(_ message: some LinkMessage) async throws { _ = try await request(message) }

  /// Sends one link message and returns the reply; nil if the other region does not support its kind.
  package func request<Request: LinkMessage>(_ message: Request) async throws -> Request.Reply? {
    let endpoint: Link.Endpoint = try await link.currentEndpoint()
    var reply: Request.Reply?
    try await connected(to: endpoint.target.address, endpoint) { reply = try await send(message, over: $0) }
    return reply
  }

  /// The other region's partition count of each topic: 0 for a non-partitioned topic, nil for a missing one.
  package func partitions(of topics: [TopicName]) async throws -> [Int?] {
    let endpoint: Link.Endpoint = try await link.currentEndpoint()
    var counts: [Int?] = []
    try await connected(to: endpoint.target.address, endpoint) { connection in
      let cluster: PulsarCluster = PulsarCluster(link: link, ownConnection: connection)
      guard try await cluster.reportsMissingTopics() else {
        throw LinkError("its release would create the topics that it is asked about")
      }
      counts = try await topics.concurrentMap(atOnce: 128) { topic in
        try Task.checkCancellation()
        return try await cluster.partitions(of: topic)
      }
    }
    return counts
  }

  /// Connects to every address of the cluster record, and checks that this region is admitted to the namespaces.
  /// - Returns: what failed; empty if replication can work.
  package func check(_ namespaces: [NamespaceName]) async -> [LinkFault] {
    let faults: [LinkFault] = await test(namespaces).compactMap { step in step.fault.map { LinkFault($0, step.detail) }
    }
    return Set(faults).sorted { $0.reason < $1.reason }
  }

  /// Like ``check(_:)``, but reports every step.
  func test(_ namespaces: [NamespaceName]) async -> [LinkTestStep] {
    let endpoint: Link.Endpoint
    do { endpoint = try await link.currentEndpoint() } catch {
      let kind: LinkFault.Kind = error is TLSError ? .certificate : .configuration
      return [LinkTestStep("settings", LinkFault(kind, ErrorText.describe(error)))]
    }
    let first = endpoint.target.address
    let addresses = ([(first.host, first.port)] + first.others.map { ($0.host, $0.port) })
      .map { ServiceAddress(host: $0, port: $1, isTLS: first.isTLS) }
    let settings: LinkTestStep = LinkTestStep(
      "settings", .ok, "cluster record is valid" + (endpoint.target.proxy.map { ", with proxy \($0)" } ?? ""),
      certificate: endpoint.options.tls.flatMap { CertificateSummary(of: $0) })
    let results: [[LinkTestStep]] = await withTaskGroup(of: [LinkTestStep].self) { group in
      for address in addresses {
        group.addTask {
          var steps: [LinkTestStep] = await test(address, namespaces, endpoint)
          for index in steps.indices { steps[index].address = "\(address)" }
          return steps
        }
      }
      return await group.reduce(into: []) { $0.append($1) }
    }
    return [settings] + results.sorted { $0.first?.address ?? "" < $1.first?.address ?? "" }.joined()
  }

  private func test(_ address: ServiceAddress, _ namespaces: [NamespaceName], _ endpoint: Link.Endpoint) async
    -> [LinkTestStep]
  {
    var owners: [ServiceAddress] = []
    var steps: [LinkTestStep] = []
    var current: String?
    do {
      try await connected(to: address, endpoint) { connection in
        steps = LinkTestStep.connecting(await link.eventLoop.perform { LinkHandshake(of: connection) })
        current = "admission"
        steps.append(try await admission(over: connection))
        current = "lookup"
        for namespace in namespaces {
          let response: ProtoCommandLookupTopicResponse = try await lookUp(namespace, over: connection, endpoint)
          guard response.response != .failed else {
            steps.append(LinkTestStep("lookup", .failed, "\(namespace): \(response.message)"))
            continue
          }
          if !response.proxyThroughServiceURL {
            let owner = try ServiceAddress(address.isTLS ? response.brokerServiceURLTls : response.brokerServiceURL)
            if owner != address, !owners.contains(owner) { owners.append(owner) }
          }
          steps.append(LinkTestStep("lookup", .ok, "\(namespace)"))
        }
      }
    } catch {
      let fault: LinkFault = await fault(error, at: address, endpoint)
      return current.map { steps + [LinkTestStep($0, fault)] } ?? LinkTestStep.connecting(fault)
    }
    // Streams connect to the address that a lookup returns, which may be reachable only inside the other region.
    for owner in owners {
      do { try await connected(to: owner, endpoint) { _ in } } catch {
        var fault = await fault(error, at: owner, endpoint)
        fault.reason += " (a broker of \(link.remote) advertises this address)"
        return steps + [LinkTestStep("owner", fault)]
      }
      steps.append(LinkTestStep("owner", .ok, "connected to \(owner)"))
    }
    return steps
  }

  private func admission(over connection: PulsarConnection) async throws -> LinkTestStep {
    guard await link.eventLoop.perform({ connection.linkCapabilities.supports(.trust) }) else {
      return LinkTestStep("admission", .skipped, "not supported by the remote broker")
    }
    let start: NIODeadline = .now()
    // An empty announcement changes nothing, and is refused unless the connection has proven this region.
    try await send(LinkTrust(), over: connection)
    let elapsedMs: Int64 = (NIODeadline.now() - start).nanoseconds / 1_000_000
    return LinkTestStep("admission", .ok, "accepted as region \(link.region), round trip \(elapsedMs) ms")
  }

  private func connected(
    to address: ServiceAddress, _ endpoint: Link.Endpoint, _ body: (PulsarConnection) async throws -> Void
  ) async throws {
    let connection = try await PulsarConnection.connect(
      to: address, options: endpoint.options, on: link.eventLoop, logger: link.logger
    ).get()
    defer { link.eventLoop.execute { connection.close() } }
    try await link.eventLoop.submit { [link] in try link.verify(connection) }.get()
    try await body(connection)
  }

  @discardableResult
  private func send<Request: LinkMessage>(_ message: Request, over connection: PulsarConnection) async throws -> Request
    .Reply?
  {
    let channel = await link.eventLoop.perform { [link] in
      LinkChannel(to: link.remote, over: connection, timeout: link.configuration.connectionTimeout)
    }
    return channel.capabilities.supports(Request.kind) ? try await channel.request(message) : nil
  }

  /// Looks up a topic in the namespace, which does not create it. Throws if access is refused.
  private func lookUp(_ namespace: NamespaceName, over connection: PulsarConnection, _ endpoint: Link.Endpoint)
    async throws -> ProtoCommandLookupTopicResponse
  {
    let response = try await link.eventLoop.perform { [link] in
      var lookup = ProtoCommandLookupTopic()
      (lookup.topic, lookup.requestID) = ("persistent://\(namespace)/link-check", connection.makeID())
      if let listener = endpoint.target.listener { lookup.advertisedListenerName = listener }
      return connection.request(
        ProtoBaseCommand(lookup), id: lookup.requestID, timeout: link.configuration.connectionTimeout)
    }.get().lookupTopicResponse
    if response.response == .failed, response.error == .authorizationError {
      throw PulsarClientError.broker(response.error, response.message)
    }
    return response
  }

  private func fault(_ error: any Error, at address: ServiceAddress, _ endpoint: Link.Endpoint) async -> LinkFault {
    switch error as? PulsarClientError {
    case .broker(.authenticationError, let message), .broker(.authorizationError, let message):
      return LinkFault(.permission, message)
    case .tls(let reason): return LinkFault(.certificate, reason)
    default: break
    }
    // The client reports other failures as text; a plain TCP connection tells the name, the port and the rest apart.
    let target = endpoint.target.proxy ?? address
    do {
      try await Connection.connect(host: target.host, port: target.port, on: link.eventLoop, timeout: .seconds(3)) {
        _ in Discarder()
      }.map { $0.close() }.get()
      return LinkFault(.address, ErrorText.describe(error))
    } catch ConnectionError.resolutionTimeout(let host) {
      return LinkFault(.dns, ErrorText.describe(ConnectionError.resolutionTimeout(host: host)))
    } catch ConnectionError.unresolved {
      return LinkFault(.dns, "cannot resolve the host name \(target.host)")
    } catch {
      return LinkFault(.port, "cannot connect to port \(target.port) of \(target.host): \(ErrorText.describe(error))")
    }
  }
}

private final class Discarder: ConnectionOwner {
  func opened(_ connection: Connection) {}
  func received(_ bytes: ByteBuffer, on connection: Connection) {}
  func closed(_ connection: Connection, reason: (any Error)?) {}
}
