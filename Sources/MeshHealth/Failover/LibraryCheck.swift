import Failover
import PulsarWire

/// The rules of ``Readiness`` about connected clients whose library cannot follow.
struct LibraryCheck {
  private let readiness: Readiness

  init(_ readiness: Readiness) { self.readiness = readiness }

  var findings: [Finding] {
    let (to, state): (String, FailoverState?) = (readiness.to, readiness.target?.survey.states[readiness.to])
    let lacksRouting: Bool = state != nil && state?.routesProxiedClients != true
    let settings: String = "meridian failover client-config \(readiness.namespace)"
    let active: String = readiness.target?.survey.home.region ?? to
    let command: String =
      state?.sharedAddress == nil
      ? "meridian failover run \(readiness.namespace) --to \(active) --address HOST:PORT" : settings
    // The clients of the shared address are not listed. A broker cannot see any other load balancer, so an operator decides.
    let all: [Finding?] = [
      readiness.finding(
        readiness.isUnattended ? .warning : .critical, .clientLibrary,
        "these clients cannot follow to the proxies of \(to)",
        items: clients { $0.isProxied && $1.needsRoutingProxy && lacksRouting },
        remedy: "Upgrade the brokers and proxies of \(to), and set its publicServiceUrls. "
          + "Or give the clients one address, and add --ignore-problems: \(settings) --address HOST:PORT"),
      readiness.finding(
        .warning, .clientLibrary, "these clients use a proxy, and may return to it instead of following to \(to)",
        items: clients { $0.isProxied && $1.proxyChoice == .unknown },
        remedy: "Upgrade their library, or give them one address: \(command)"),
      readiness.finding(
        .notice, .clientLibrary, "these clients cannot leave a lost region, unless they use a load balancer",
        items: clients { $1.recovery == .oneAddress && $1.family != .other },
        remedy: "To give them one address: \(command)"),
    ]
    return all.compactMap { $0 }
  }

  private func clients(where condition: (ConnectedLibrary, ClientLibrary) -> Bool) -> [String] {
    readiness.sources.flatMap { (region: String, observation: Readiness.Observation) -> [String] in
      guard case .topics(let facts) = observation else { return [] }
      return (facts.libraries ?? []).filter { condition($0, ClientLibrary(version: $0.version)) }.map {
        $0.text(in: region)
      }
    }
  }
}

extension ConnectedLibrary {
  /// As an item of a finding.
  package func text(in region: String) -> String {
    "\(version)\(role.map { " as \($0)" } ?? "") on \(topic) in \(region)"
  }
}
