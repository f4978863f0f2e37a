import AdminAPI
import AdminClient
import Catalog
import EventLoops
import PulsarClient
import Telemetry
import Transport

/// Probes the brokers of one region: addresses, clocks and storage.
///
/// Behind a proxy or a port mapping, this machine cannot reach the advertised addresses of healthy brokers. The region then
/// tests them from inside, which still finds a broker that is down or advertises a wrong address.
struct BrokerProbe: Sendable {
  private typealias Problem = InspectionFacts.Failure

  private struct Member: Decodable, Sendable {
    var name: String
    var address: BrokerAddress?
    var settings: [String: String]?
  }

  /// A broker's addresses on one listener.
  private struct Target: Sendable {
    var name: String
    var admin: String
    var service: String
    var settings: [String: String]?
    /// Why this machine cannot connect to the service port.
    var problem: String?
  }

  private struct Observation: Sendable {
    var version: String?
    var skewMs: Int64?
    var health: String?
  }

  let region: String
  let endpoint: RegionEndpoint
  let client: AdminClient
  let listener: String?
  let timeout: Duration

  /// Credentials that were sent over TLS are not sent on without it.
  private var usesTLS: Bool { endpoint.adminURL.lowercased().hasPrefix("https:") }

  func run() async throws -> (brokers: [InspectionFacts.Broker], settings: [String: [String: String]]) {
    let targets = try await bestTargets()
    // If some brokers can be reached from here, the others should be too.
    let mustBeReachable = listener != nil || targets.contains { $0.problem == nil }
    let results = await targets.concurrentMap { await examine($0, mustBeReachable: mustBeReachable) }
    return (results, targets.reduce(into: [:]) { $0[$1.name] = $1.settings })
  }

  /// The brokers on the listener that this machine reaches best.
  private func bestTargets() async throws -> [Target] {
    var standard = try await targets(on: listener)
    guard listener == nil, let first = standard.first, standard.allSatisfy({ $0.problem != nil }) else {
      return standard
    }
    // Without the list, `observeFromInside` asks again and reports the error.
    let names = (try? await check(first.name))?.listeners ?? []
    var others: [[Target]] = []
    for answer in await names.concurrentMap({ name in await InspectionFacts.ask { try await targets(on: name) } }) {
      switch answer {
      case .success(let found): others.append(found)
      case .failure(let failure): standard[0].problem? += "; failed to try another listener: \(failure)"
      }
    }
    func reachable(_ targets: [Target]) -> Int { targets.count { $0.problem == nil } }
    return others.reduce(standard) { reachable($1) > reachable($0) ? $1 : $0 }
  }

  private func targets(on listener: String?) async throws -> [Target] {
    let members: [Member] = try await client.get(
      "/meridian/v1/brokers", query: listener.map { ["listenerName": $0] } ?? [:])
    return await members.concurrentMap { member in
      func choose(_ plain: String?, _ tls: String?) -> String { (usesTLS && tls != "" ? tls : plain) ?? "" }
      let address = member.address
      var target = Target(
        name: member.name, admin: choose(address?.webServiceURL, address?.webServiceURLTLS),
        service: choose(address?.serviceURL, address?.serviceURLTLS), settings: member.settings)
      let port = [target.service, address?.serviceURLTLS ?? "", target.admin].first { !$0.isEmpty } ?? ""
      target.problem = await PortProbe.problem(connectingTo: port, timeout: timeout)
      return target
    }
  }

  private func examine(_ target: Target, mustBeReachable: Bool) async -> InspectionFacts.Broker {
    var reach: InspectionFacts.Broker.Reach = .reachable("\(target.admin) \(target.service)")
    let seen: Observation
    do {
      if let problem = target.problem {
        guard !mustBeReachable else { throw Problem(description: problem) }
        seen = try await observeFromInside(target, after: problem)
        reach = .onlyInside(problem)
      } else {
        if let problem = await adminProblem(target) {
          seen = try await observeFromInside(target, after: problem)
          reach = .reachable(target.service)
        } else {
          seen = try await observe(AdminClient(url: target.admin, as: endpoint.identity, timeout: timeout))
        }
        try await connect(to: target.service)
      }
    } catch {
      return .init(name: target.name, reach: .unreachable("\(error)"))
    }
    return .init(name: target.name, reach: reach, version: seen.version, skewMs: seen.skewMs, health: seen.health)
  }

  private func adminProblem(_ target: Target) async -> String? {
    if usesTLS, !target.admin.hasPrefix("https:") { return "\(target.admin) has no TLS" }
    return await PortProbe.problem(connectingTo: target.admin, timeout: timeout)
  }

  private func observe(_ client: AdminClient, clockOffsetMs: Int64 = 0, health known: String? = nil) async throws
    -> Observation
  {
    let before = WallClock.nowMs()
    let report: RegionReport = try await client.get("/meridian/v1/region")
    guard report.name == region else {
      throw Problem(description: "\(client.url) belongs to region \(report.name), not \(region)")
    }
    let clock = report.clockMs &+ clockOffsetMs
    var seen = Observation(
      version: report.version, skewMs: max(0, before &- clock, clock &- WallClock.nowMs()), health: known)
    if known == nil {
      do { seen.health = try await client.text("/admin/v2/brokers/health", query: ["details": "true"]) } catch {
        seen.health = "\(error)"
      }
    }
    return seen
  }

  /// - Parameter problem: why this machine cannot reach the broker.
  private func observeFromInside(_ target: Target, after problem: String) async throws -> Observation {
    let inside: BrokerCheck
    do { inside = try await check(target.name) } catch {
      throw Problem(description: "\(problem); the test from inside the region failed too: \(error)")
    }
    if let own = inside.problem {
      throw Problem(description: "not reachable from this machine or from inside the region: \(own)")
    }
    var seen = try await observe(client, clockOffsetMs: inside.clockOffsetMs ?? 0, health: inside.health)
    seen.version = inside.version ?? seen.version
    return seen
  }

  private func check(_ broker: String) async throws -> BrokerCheck {
    try await client.get(AdminClient.path("/meridian/v1/brokers", broker, "check"))
  }

  private func connect(to service: String) async throws {
    guard !service.isEmpty, !usesTLS || service.hasPrefix("pulsar+ssl:") else { return }
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    var options = ConnectionOptions()
    options.connectionTimeout = TimeAmount(timeout)
    options.authenticationSupplier = endpoint.identity.credential?.authentication
    if usesTLS { options.tls = try TLSContext(endpoint.identity.tls, role: .client) }
    let connection = try await PulsarConnection.connect(
      to: ServiceAddress(service), options: options, on: loop, logger: Logger(label: "doctor")
    ).get()
    loop.execute { connection.close() }
  }
}
