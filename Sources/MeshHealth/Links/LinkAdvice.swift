import Catalog
import Statistics
import Transport

/// What an operator should do next about a link.
enum LinkAdvice {
  private static let renewalMs: Int64 = CertificateEnd.overdueDays * 86_400_000

  static func steps(for link: LinkSurvey.Link, nowMs: Int64) -> [String] {
    var steps: [String?] = [step(forStateOf: link), link.lag.connected ? link.canary?.remedy : nil]
    if !link.isComplete {
      steps.append("Check the brokers of \(link.from) that did not answer: run `meridian doctor`.")
    }
    steps += (link.lag.pauses ?? []).map { $0.remedy(in: link.from) }
    if link.lag.gaps > 0 {
      steps.append("\(link.to) lacks messages. `meridian lag --link \(link.name)` lists the gaps.")
    }
    let certificates: [(String, [CertificateSummary])] = [
      (link.from, link.details.compactMap(\.localCertificate)),
      (link.to, link.details.compactMap(\.handshake?.remoteCertificate)),
    ]
    for (region, all) in certificates {
      guard let expiry = all.map(\.expiresAtMs).min(), expiry < nowMs + renewalMs else { continue }
      steps.append(
        "Renew the certificate of \(region), which \(expiry < nowMs ? "expired" : "expires") at \(LinkText.time(expiry)). "
          + "`meridian links test \(link.name)` shows whether it was already replaced.")
    }
    return steps.compactMap { $0 }
  }

  private static func step(forStateOf link: LinkSurvey.Link) -> String? {
    let lag: String = "`meridian lag --link \(link.name)`"
    switch link.lag.state {
    case .ok, .catchingUp: return nil
    case .down, .connecting:
      return "Run `meridian links test \(link.name)` to find the step that fails. The link reconnects automatically."
    case .blocked: return "Correct the error above; replication retries automatically. \(lag) lists the namespaces."
    case .behind:
      guard link.lag.pausedTopics == nil else { return nil }
      if link.lag.isIndirect == true { return "Check each link of the relay path with `meridian links list`." }
      let isLimited: Bool = link.details.contains {
        $0.limitBytesPerSecond != nil || $0.namespaceLimits?.isEmpty == false
      }
      return "Watch the backlog with \(lag). If it keeps growing, "
        + (isLimited ? "raise the bandwidth limit." : "check the network's bandwidth and the storage of both regions.")
    }
  }

  static func step(after failed: LinkTestStep, on link: LinkName) -> String {
    let record: String = "`meridian clusters get \(link.to)` in \(link.from)"
    let join: String = "`meridian join \(link.from) \(link.to)`"
    if failed.step == "owner", failed.fault == .dns || failed.fault == .port {
      return "Check that every broker of \(link.to) is running and advertises an address that \(link.from) can reach "
        + "(advertisedAddress or advertisedListeners)."
    }
    return switch failed.fault {
    case .configuration: "Check the record with \(record), or create it with \(join)."
    case .dns: "Check the host name with \(record), and the DNS servers of the brokers of \(link.from)."
    case .port: "Check that \(link.to) is running and that no firewall blocks the port. \(record) shows the address."
    case .certificate: "Check the host names and expiry of both certificates. If a CA has changed, run \(join) again."
    case .permission: "Give \(link.from) access in \(link.to): run \(join) with the namespace, or renew its credential."
    case .address:
      "The port is open, but no broker of \(link.to) answered. Check the network path, that \(link.to) is running, "
        + "and the URL that \(record) shows."
    case nil: "Check that the namespace exists in \(link.to) with `meridian replication status`."
    }
  }
}
