import EventLoops
import FoundationEssentials
import MetadataStore
import Telemetry
import Transport

/// Prepares the cluster and the data directory for the start of one member.
package struct EtcdLauncher: Sendable {
  package enum Outcome: Sendable {
    case start(EtcdSettings, usesPrevious: Bool)
    case wait(String)
  }

  /// What a peer port reports. Unlike the client port, it also answers before the cluster has a quorum.
  private struct Peer: Sendable {
    struct Member: Decodable, Sendable {
      let id: UInt64
      let name: String?
      let peerURLs: [String]
      let clientURLs: [String]?
    }

    let members: [EtcdMember]
    let versions: EtcdVersions
  }

  private let settings: EtcdSettings
  private let directory: EtcdDirectory
  private let founders: EtcdFounders
  private let hasPrevious: Bool
  private let upgrades: Bool
  private let logger: Logger

  /// - Parameter hasPrevious: whether etcd 3.4 is installed beside the newer etcd.
  package init(_ settings: EtcdSettings, hasPrevious: Bool, upgrades: Bool, logger: Logger) {
    (self.settings, self.hasPrevious, self.upgrades, self.logger) = (settings, hasPrevious, upgrades, logger)
    directory = EtcdDirectory(settings["data-dir"] ?? "")
    founders = EtcdFounders(settings)
  }

  /// - Parameter isRepeated: whether the attempt before it has found a cluster in which no member has started.
  package func attempt(mayForm: Bool, isRepeated: Bool = false) async throws -> Outcome {
    let hasData: Bool = try directory.hasData()
    var (peers, errors): ([Peer], [String]) = ([], [])
    for answer in await settings.others.concurrentMap({ await ask($0) }) {
      switch answer {
      case .success(let peer): peers.append(peer)
      case .failure(let error): errors.append(error.description)
      }
    }
    // A peer that is behind has seen fewer members start.
    let listed: [EtcdMember]? = peers.map(\.members).max {
      $0.count(where: \.hasStarted) < $1.count(where: \.hasStarted)
    }
    let admin: EtcdAdmin = try admin(for: listed ?? [])
    var view: EtcdView? = listed.map { EtcdView(members: $0) }
    let isSettled: Bool = hasData && listed?.first(where: settings.isOwn)?.hasStarted == true
    if !isSettled, listed?.contains(where: \.hasStarted) ?? (settings.storeURL != nil) {
      do { view = try await admin.view() } catch { errors.append(error.description) }
    }
    let own: EtcdMember? = view?.members.first(where: settings.isOwn)
    var start = EtcdStart(hasData: hasData, mayForm: mayForm, view: view, own: own)
    if start == .join, own?.peerURLs.sorted() != settings.peerURLs.sorted() { start = .rejoin(replacing: own) }
    if case .rejoin(let old) = start, let view {
      logger.warning("this member has no usable data; rejoining the cluster under a new identity")
      do {
        if var old {
          // The member may have moved to another host.
          old.peerURLs = settings.peerURLs
          try await admin.replace(old, in: view)
        } else {
          try await admin.add(peerURLs: settings.peerURLs)
        }
        // etcd takes its identity from the first peer that answers, so all must have applied the change.
        try await pause(for: .seconds(1))
      } catch {
        start = .wait("\(error)")
      }
    }
    await admin.close()
    if start == .form, view == nil, try await !founders.haveMajority() {
      start = .wait("no cluster answers, and a new one needs a majority of empty members")
    } else {
      await founders.leave()
    }
    if start == .form, view?.members.contains(where: \.hasStarted) == false, !isRepeated {
      // A member that is replaying its log lists nobody as started either.
      try await pause(for: .seconds(1))
      return try await attempt(mayForm: mayForm, isRepeated: true)
    }

    var final: EtcdSettings = settings
    switch start {
    case .wait(let reason): return .wait(reason + (errors.isEmpty ? "" : " (\(errors.joined(separator: "; ")))"))
    case .resume, .form: break
    case .join, .rejoin:
      try directory.setAside()
      final.join(view?.members ?? [])
    }
    let running: [EtcdVersions] = (view?.members ?? []).compactMap(\.status).map {
      EtcdVersions(etcdserver: $0.version, etcdcluster: "")
    }
    return .start(
      final, usesPrevious: try choosesPrevious(hasData: start == .resume, others: peers.map(\.versions) + running))
  }

  private func choosesPrevious(hasData: Bool, others: [EtcdVersions]) throws -> Bool {
    guard hasPrevious else { return false }
    let isOld: Bool = EtcdVersions.staysOnPrevious(hasData: hasData, isUpgraded: directory.isUpgraded, others: others)
    if isOld, upgrades, hasData {
      let copy: String = try directory.backUp()
      logger.notice("upgrading etcd", metadata: ["backup": "\(copy)"])
    }
    try directory.setUpgraded(upgrades || !isOld)
    return isOld && !upgrades
  }

  private func admin(for members: [EtcdMember]) throws -> EtcdAdmin {
    let urls: [EtcdURL] = members.flatMap(\.clientURLs).compactMap(EtcdURL.init)
    var configuration = EtcdConfiguration(endpoints: urls.map(\.endpoint))
    if urls.isEmpty, let url = settings.storeURL { configuration = try EtcdConfiguration(url: url) }
    if configuration.tls != nil || urls.contains(where: \.isTLS) { configuration.tls = settings.tls("") }
    return EtcdAdmin(configuration)
  }

  private func ask(_ url: EtcdURL) async -> Result<Peer, EtcdError> {
    func get<Value: Decodable>(_ path: String) async throws -> Value {
      let body: [UInt8] = try await url.get(path, tls: settings.tls("peer-"), verifies: !settings.usesPeerAutoTLS)
      return try JSONDecoder().decode(Value.self, from: Data(body))
    }
    do {
      let listed: [Peer.Member] = try await get("/members")
      let members: [EtcdMember] = listed.map {
        EtcdMember(
          id: String($0.id, radix: 16), ownName: $0.name ?? "", peerURLs: $0.peerURLs, clientURLs: $0.clientURLs ?? [])
      }
      return .success(Peer(members: members, versions: try await get("/version")))
    } catch {
      return .failure(EtcdError("\(url.endpoint): \(ErrorText.describe(error))"))
    }
  }
}
