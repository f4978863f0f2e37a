import Catalog
import Members

/// How a region is run, which decides the commands that repair it.
package enum Deployment: Sendable, Equatable {
  case processes
  /// Started with `docker/site.sh` on this host.
  case site(host: String)
  /// A release of the chart. The names of its objects start with `name`.
  case helm(namespace: String, name: String)

  /// The Compose files and the chart set it to `site:HOST` or `helm:NAMESPACE/NAME`.
  package static let variable: String = "MERIDIAN_DEPLOYMENT"

  /// The text can come from another region, and ends up in commands. Anything unexpected means plain processes.
  package init(_ text: String?) {
    let parts: [String] = (text ?? "").split { $0 == ":" || $0 == "/" }.map(String.init)
    switch (parts.allSatisfy(Self.isName) ? parts.first : nil, parts.count) {
    case ("site"?, 2): self = .site(host: parts[1])
    case ("helm"?, 3): self = .helm(namespace: parts[1], name: parts[2])
    default: self = .processes
    }
  }

  /// The form that the initializer reads.
  package var text: String? {
    switch self {
    case .processes: nil
    case .site(let host): "site:\(host)"
    case .helm(let namespace, let name): "helm:\(namespace)/\(name)"
    }
  }

  private static func isName(_ text: String) -> Bool {
    (1...253).contains(text.utf8.count) && !text.hasPrefix("-")
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "." || $0 == "-") }
  }

  /// What to do about processes that do not run; nil if there is no command for it.
  func start(_ region: String) -> String? {
    switch self {
    case .processes: nil
    case .site(let host): "Start what is stopped in \(region): \(Self.script("up", on: host))."
    case .helm(let namespace, _): "See which pods of \(region) do not run: `kubectl get pods -n \(namespace) -o wide`."
    }
  }

  func renewal(in region: String) -> String {
    switch self {
    case .processes:
      "Issue a new certificate for \(region) with `meridian certs issue`; it is reloaded without a restart."
    case .site(let host): "Renew the certificates of \(region), without a restart: \(Self.script("renew", on: host))."
    case .helm(let namespace, let name):
      "See why they were not renewed in \(region): `kubectl describe cronjob \(name)-renew -n \(namespace)`."
    }
  }

  /// A command that needs the region's etcd, in backticks.
  /// - Parameter url: of etcd; nil if it is not known.
  func withEtcd(_ arguments: String, at url: String?) -> String {
    switch self {
    case .processes: "`meridian \(arguments) --metadata-store-url \(url.map(ShellWord.quoted) ?? "URL")`"
    case .site(let host): Self.script("meridian \(arguments)", on: host)
    case .helm(let namespace, let name): "`kubectl exec deploy/\(name)-tools -n \(namespace) -- meridian \(arguments)`"
    }
  }

  func repair(_ member: Member, of region: String, etcdURL: String?) -> String {
    let here: String = "--context \(region)"
    switch (member.state, member.kind) {
    case (.recovering, _):
      return "Stop no other bookie of \(region), and follow the repair: `meridian ledgers underreplicated \(here)`."
    case (.crashing, _): return "Check its memory limit, and read its log" + (log(of: member).map { ": \($0)." } ?? ".")
    case (.missing, _), (_, .etcd): break
    default: return "Check the advertised address and the certificate of \(member.shortName), and the firewall."
    }
    let (name, short): (String, String) = (ShellWord.quoted(member.name), member.shortName)
    let hasData: Bool = member.kind == .etcd || member.kind == .bookie
    let lost: String = "If the data of \(short) is lost or damaged"
    switch self {
    case .site(let host):
      let first: String = start(region) ?? ""
      guard hasData, Self.isName(short) else { return first }
      return "\(first) \(lost), replace it: \(Self.script("replace \(short)", on: host))."
    case .helm(let namespace, _):
      let first: String = start(region) ?? ""
      guard hasData, Self.isName(short) else { return first }
      let claims: String = "pvc/data-\(short)" + (member.kind == .bookie ? " pvc/journal-\(short)" : "")
      return "\(first) \(lost), delete it: `kubectl delete -n \(namespace) --ignore-not-found \(claims) pod/\(short)`."
        + (member.kind == .bookie ? " Then confirm the loss: `meridian bookie replace \(name) \(here)`." : "")
    case .processes where member.kind == .etcd:
      return "Start \(short) in \(region), and check its disk and network. With an empty volume, `meridian etcd run` "
        + "rejoins by itself. If its data is damaged: \(withEtcd("etcd replace \(name)", at: etcdURL))."
    case .processes where member.kind == .bookie:
      return
        "Start \(short) in \(region). If its disks are lost, empty all its journal and ledger directories, and run "
        + "`meridian bookie replace \(name) \(here)`. To remove it instead: `meridian ledgers decommission \(name) \(here)`."
    case .processes:
      return
        "Start the \(member.kind) in \(region). If it was removed on purpose: `meridian members remove \(name) \(here)`."
    }
  }

  private func log(of member: Member) -> String? {
    guard Self.isName(member.shortName) else { return nil }
    switch self {
    case .processes: return nil
    case .site(let host):
      // On a site of several hosts, a broker is named after its address, and only its own host has its log.
      guard member.shortName.hasPrefix(member.kind.rawValue) else { return nil }
      return Self.script("compose logs --tail 100 \(member.shortName)", on: host)
    case .helm(let namespace, _): return "`kubectl logs \(member.shortName) -n \(namespace) --previous --tail 100`"
    }
  }

  private static func script(_ arguments: String, on host: String) -> String {
    "`ssh \(host) meridian/docker/site.sh \(arguments)`"
  }
}

extension MeshLag {
  func deployment(of region: String?) -> Deployment { region.flatMap { deployments[$0] } ?? .processes }
}
