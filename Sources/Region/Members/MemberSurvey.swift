import AdminClient
import Catalog
import EtcdCluster
import EventLoops
import Inputs
import Ledgers
import Members
import MetadataStore
import Ownership
import Transport

/// Collects the state of a cluster's members from etcd. It needs no broker, so the CLI can also run it.
package struct MemberSurvey: MemberAuthority {
  private let store: Result<any MetadataStore, any Error>
  private let etcd: EtcdAdmin?
  private let etcdAddresses: Int

  /// - Parameters:
  ///   - store: an error if etcd has no quorum. Its members can be listed anyway.
  ///   - url: the metadata store URL.
  package init(store: Result<any MetadataStore, any Error>, etcd: EtcdAdmin?, url: String = "") {
    (self.store, self.etcd, etcdAddresses) = (store, etcd, ListText.read(url).count)
  }

  package func list() async throws -> MemberList {
    var list: MemberList = await survey().list
    let old: [Member] = list.members.filter { $0.kind == .broker && $0.version == Roster.unreportedVersion }
    if !old.isEmpty, try await RevocationStore.hasEntries(in: store.get()) {
      list.acceptRevokedTokens = old.map(\.name)
    }
    return list
  }

  package func judgeStop(of names: [String], oneAtATime: Bool) async throws -> StopVerdict {
    var list: MemberList = await survey().list
    let kinds: Set<Member.Kind> = Set(try StopVerdict.targets(names, in: list).map(\.kind))
    for kind in [Member.Kind.bookie, .broker] where kinds.contains(kind) { await probe(kind, in: &list) }
    let sets: [ReplicaCensus.WriteSet: LedgerID] =
      kinds.contains(.bookie) ? try await ReplicaCensus(store.get()).writeSets() : [:]
    return try StopVerdict(
      stopping: StopVerdict.targets(names, in: list), oneAtATime: oneAtATime, in: list,
      replicas: sets.map {
        ReplicaSet(ledger: $1, bookies: $0.bookies, doubtful: $0.doubtful, ackQuorum: $0.ackQuorum, isOpen: $0.isOpen)
      })
  }

  package func remove(_ name: String) async throws {
    let list: MemberList = await survey().list
    if let problem = list.metadataProblem { throw MemberError("failed to read the members: \(problem)") }
    if let member = try list.member(named: name) { try await RosterStore(store.get()).remove(member, from: list) }
  }

  package func expect(_ counts: [Member.Kind: Int]) async throws { try await RosterStore(store.get()).expect(counts) }

  /// The leading broker's periodic work: it records since when members are in trouble, forgets replaced ones, and ends a space
  /// alarm after the quota was raised.
  package func maintain() async throws {
    let found: Findings = await survey()
    guard found.list.metadataProblem == nil else { return }
    if found.list.etcdAlarms.contains("NOSPACE") { try await etcd?.disarmSpaceAlarm() }
    let records = try RosterStore(store.get())
    let troubles: [String: Int64] = Roster.troubles(in: found.list)
    if troubles != found.roster.troublesSinceMs { try await records.save(troubles: troubles) }
    for key in found.roster.obsolete(in: found.list) { try await records.forget(key) }
  }

  private struct Findings {
    let roster: Roster
    let list: MemberList
  }

  private func survey() async -> Findings {
    var (view, etcdProblem, metadataProblem): (EtcdView?, String?, String?) = (nil, nil, nil)
    do { view = try await etcd?.view() } catch {
      etcdProblem = (error.isDenied ? MemberList.denied : "") + error.description
    }
    var (roster, registered): (Roster, [Member]) = (Roster(), [])
    do {
      let store: any MetadataStore = try store.get()
      let found: [Member] = try await Self.bookies(in: store) + Self.brokers(in: store)
      roster = try await RosterStore(store).read()
      registered = found
    } catch {
      metadataProblem = ErrorText.describe(error)
    }
    var list: MemberList = roster.list(registered: registered, etcd: view, nowMs: WallClock.nowMs())
    // Between the two steps of a replacement, etcd would look like a whole cluster that never had a spare.
    if let count = view?.members.count, count < etcdAddresses, count.isMultiple(of: 2) {
      var absent = Member(.etcd, "(removed member)")
      absent.mark(.missing, "the metadata store URL lists \(etcdAddresses) members, but the cluster has \(count)")
      absent.sinceMs = roster.troublesSinceMs[absent.key]
      list.members.insert(absent, at: count)
    }
    (list.etcdProblem, list.metadataProblem) = (etcdProblem, metadataProblem)
    return Findings(roster: roster, list: list)
  }

  /// A killed process stays registered for seconds. If none can be reached, this machine is outside the region's network.
  private func probe(_ kind: Member.Kind, in list: inout MemberList) async {
    let indices: [Int] = list.members.indices.filter { list.members[$0].kind == kind && list.members[$0].state == .up }
    let problems: [String?] = await indices.map { list.members[$0].address ?? "" }.concurrentMap {
      await PortProbe.problem(connectingTo: "http://\($0)", timeout: .seconds(2))
    }
    guard problems.contains(nil) else { return }
    for case (let index, let problem?) in zip(indices, problems) { list.members[index].mark(.degraded, problem) }
  }

  private static func bookies(in store: any MetadataStore) async throws -> [Member] {
    let census = ReplicaCensus(store)
    let all: [(id: String, info: BookieInfo?)] = try await census.bookies()
    let inLimbo: Set<String> = try await census.bookiesInLimbo()
    // A StatefulSet's removed bookie keeps its cookie, so that it can return. Ledgers that still need one are under-replicated.
    let draining: String = "/bookies/draining/"
    let leaving: [String] = try await store.keys(prefix: draining)
    return all.filter { $0.info != nil || !leaving.contains(draining + $0.id) }.map { id, info in
      var member = Member(.bookie, id, address: info.map { "\(HostText(host: $0.host, port: $0.port))" })
      member.isInService = info.map { !$0.isReadOnly && !$0.isDraining } ?? false
      if info == nil {
        member.mark(.missing, "it is not registered")
      } else if inLimbo.contains(id) {
        member.mark(.recovering, "auto-recovery has not yet restored its replicas")
      }
      return member
    }
  }

  private static func brokers(in store: any MetadataStore) async throws -> [Member] {
    try await store.list(prefix: RegionKeys.sessions).map { record in
      let session: BrokerSession = try PolicyJSON.decode(BrokerSession.self, from: record.value, what: "broker session")
      var member = Member(.broker, session.broker, address: session.broker)
      member.isInService = !session.isLeaving
      return member
    }
  }
}
