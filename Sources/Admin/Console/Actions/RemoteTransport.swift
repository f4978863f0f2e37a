import AdminClient
import EventLoops
import HTTP
import Inputs
import Transport

/// The admin API of another region, for one action. It remembers why calls failed. Thread-safe.
final class RemoteTransport: AdminTransport {
  struct Settings: Sendable {
    let region: String
    let tls: TLSConfiguration
    /// The user's token, if the region may get it.
    let authorization: String?
    /// Whether errors may contain addresses.
    let showsAddresses: Bool
    let loop: any EventLoop
    let audit: @Sendable (AdminTransportRequest, _ status: Int?) -> Void
  }

  private enum Contact: Sendable {
    case usable(PinnedTransport)
    case unusable(RegionFault)
  }

  static let probeTime: Duration = .seconds(4)

  private let settings: Settings
  private let contact: Task<Contact, Never>
  private let lastFault: NIOLockedValueBox<RegionFault?> = NIOLockedValueBox(nil)

  /// - Parameter urls: the admin URLs, the preferred one first.
  init(_ settings: Settings, urls: @escaping @Sendable () async -> [String]) {
    self.settings = settings
    contact = Task(on: settings.loop) { await Self.connect(urls(), settings) }
  }

  /// Nil if the region has answered and admitted every call.
  var fault: RegionFault? {
    get async {
      if case .unusable(let fault) = await contact.value { return fault }
      return lastFault.withLockedValue { $0 }
    }
  }

  func send(_ request: AdminTransportRequest) async throws(AdminClientError) -> AdminClient.Response {
    guard case .usable(let transport) = await contact.value else {
      throw .unreachable(url: "region \(settings.region)", reason: "no admin URL of its cluster record works")
    }
    do throws(AdminClientError) {
      let response: AdminClient.Response = try await transport.send(request)
      settings.audit(request, response.status)
      if let denial = Self.denial(response, transport) { lastFault.withLockedValue { $0 = denial } }
      return response
    } catch {
      settings.audit(request, nil)
      let shown: AdminClientError = Self.shown(error, settings)
      if !Task.isCancelled { lastFault.withLockedValue { $0 = .failed("\(shown)") } }
      throw shown
    }
  }

  /// Whether a host of the URL accepts a connection. Nothing is sent after the handshake.
  static func accepts(_ url: String, tls: TLSContext? = nil, on loop: any EventLoop) async -> Bool {
    await withTaskGroup(of: Bool.self) { group in
      for endpoint in PortProbe.endpoints(of: url) {
        group.addTask {
          // The timeout of a connection does not cover its TLS handshake.
          let isAccepted: Bool? = try? await withTimeout(.seconds(3), on: loop, cancels: false) {
            let connection: HTTPClientConnection? = try? await .connect(
              host: endpoint.host, port: endpoint.port, tls: tls, on: loop, timeout: .seconds(2), maximumAnswer: 0)
            connection?.close()
            return connection != nil
          }
          return isAccepted ?? false
        }
      }
      return await group.contains(true)
    }
  }

  private static func connect(_ urls: [String], _ settings: Settings) async -> Contact {
    let probes: [Task<Contact, Never>] = urls.map { url in
      Task(on: settings.loop) {
        let contact: Contact? = try? await withTimeout(TimeAmount(probeTime), on: settings.loop, cancels: false) {
          await probe(url, settings)
        }
        return contact ?? .unusable(.silent("\(shown(.timeout(url: url, after: probeTime), settings))"))
      }
    }
    var faults: [RegionFault] = []
    for probe in probes {
      switch await probe.value {
      case .usable(let transport): return .usable(transport)
      case .unusable(let fault): faults.append(fault)
      }
    }
    let answered: RegionFault? = faults.first { if case .silent = $0 { false } else { true } }
    return .unusable(answered ?? faults.first ?? .silent("Its cluster record has no admin URL."))
  }

  private static func probe(_ url: String, _ settings: Settings) async -> Contact {
    let transport: PinnedTransport
    do {
      transport = try await NIOThreadPool.singleton.runIfActive {
        try PinnedTransport(url: url, tls: settings.tls, authorization: settings.authorization, group: settings.loop)
      }
    } catch {
      return .unusable(.failed(settings.showsAddresses ? "\(error)" : "Its cluster record is not usable."))
    }
    do throws(AdminClientError) {
      let response: AdminClient.Response = try await transport.send(
        AdminTransportRequest("GET", "/admin/v2/clusters", timeout: probeTime))
      if response.status == 200 { return .usable(transport) }
      return .unusable(denial(response, transport) ?? .failed("It answered with HTTP \(response.status)."))
    } catch {
      let reason: String = "\(shown(error, settings))"
      // The port of a frozen process accepts connections too.
      if case .timeout = error { return .unusable(.silent(reason)) }
      return .unusable(await accepts(url, on: settings.loop) ? .failed(reason) : .silent(reason))
    }
  }

  private static func denial(_ response: AdminClient.Response, _ transport: PinnedTransport) -> RegionFault? {
    [401, 403].contains(response.status) ? .denied(status: response.status, sentToken: transport.sendsCredentials) : nil
  }

  private static func shown(_ error: AdminClientError, _ settings: Settings) -> AdminClientError {
    settings.showsAddresses ? error : .unreachable(url: "region \(settings.region)", reason: "the connection failed")
  }
}
