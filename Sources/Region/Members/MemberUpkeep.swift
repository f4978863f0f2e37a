import AdminAPI
import AdminClient
import EtcdCluster
import EventLoops
import Ledgers
import Members
import MetadataStore
import Ownership
import Telemetry

/// The background work that keeps a process in its region's list of members. A failure never stops the process.
struct MemberUpkeep: Sendable {
  let metadata: any MetadataStore
  let parts: Assembly
  let loop: any EventLoop
  let logger: Logger

  /// - Parameter unreachable: the keys of the members that the process needs and cannot reach.
  func enroll(
    _ kind: Member.Kind, _ name: String, unreachable: @escaping @Sendable () async throws -> [String] = { [] }
  ) async {
    let enrollment = Enrollment(kind, name, version: Release.version, in: metadata)
    await logger.attempt("register as a member of the region") { try await enrollment.renew(unreachable: []) }
    parts.add("the membership") {
      await logger.attempt("record the stop", level: .debug) { try await enrollment.stop() }
    }
    repeating("renew the membership", every: .seconds(10)) { try await enrollment.renew(unreachable: unreachable()) }
  }

  /// Enrolls a broker, which tests every bookie and, while it leads, maintains the list.
  func start(
    _ configuration: StandaloneConfiguration, ownership: BundleOwnership?, ledgers: LedgerClient, ownBookies: [String]
  ) async throws -> any MemberAuthority {
    guard let ownership, let url = configuration.metadataStoreUrl, url.lowercased().contains("etcd:") else {
      return SoleMember(Member(.broker, configuration.brokerName, version: Release.version))
    }
    for id in ownBookies { await enroll(.bookie, id) }
    await enroll(.broker, configuration.brokerName) {
      let ids: [String] = ledgers.registeredBookies.map(\.id)
      let pings: [EventLoopFuture<TimeAmount?>] = try ids.map {
        try LedgerOperator(client: ledgers).ping($0, timeout: .seconds(5))
      }
      var silent: [String] = []
      for (id, ping) in zip(ids, pings) where try await ping.get() == nil { silent.append(Member(.bookie, id).key) }
      return silent
    }
    let etcd = try EtcdAdmin(url: url, tls: configuration.metadataTLS, rules: configuration.clientTLSRules)
    parts.add("the etcd connections") { await etcd.close() }
    let survey = MemberSurvey(store: .success(metadata), etcd: etcd, url: url)
    // A space alarm can leave the region without a leading broker.
    repeating("maintain the list of members", every: .seconds(5)) {
      if ownership.isLeader || ownership.watch.map.leader == nil { try await survey.maintain() }
    }
    return survey
  }

  /// Enrolls a proxy, which tests the port that it uses on every broker.
  func start(proxy name: String, watch: RegionWatch, usesTLS: Bool) async {
    await enroll(.proxy, name) {
      await watch.map.brokers.concurrentMap { broker -> String? in
        let url: String = usesTLS ? broker.listeners.standard.serviceURLTLS : broker.listeners.standard.serviceURL
        return await PortProbe.problem(connectingTo: url, timeout: .seconds(5)).map { _ in
          Member(.broker, broker.broker).key
        }
      }.compactMap { $0 }
    }
  }

  private func repeating(_ work: String, every interval: Duration, _ body: @escaping @Sendable () async throws -> Void)
  {
    let task: Task<Void, any Error> = Task(on: loop) {
      while true {
        try await pause(for: interval)
        await logger.attempt(work, level: .debug, body)
      }
    }
    parts.add("the member checks") { task.cancel() }
  }
}
