import EtcdCluster

/// What the metadata store records about a region's processes.
package struct Roster: Equatable, Sendable {
  /// Written by a process for itself, and kept when it ends.
  struct Record: Codable, Equatable, Sendable {
    let kind: Member.Kind
    let name: String
    var version: String
    var startedMs: Int64
    /// Whether its last run ended gracefully.
    var hasStopped: Bool = false
    /// The times of its last three starts after a crash.
    var recoveriesMs: [Int64] = []

    var key: String { "\(kind)/\(name)" }

    /// This run's record, after the previous run's.
    func following(_ previous: Record?) -> Record {
      guard let previous, !previous.hasStopped else { return self }
      guard previous.startedMs != startedMs else { return previous }
      var next: Record = self
      next.recoveriesMs = Array((previous.recoveriesMs + [startedMs]).suffix(3))
      return next
    }

    func isCrashing(atMs now: Int64) -> Bool {
      recoveriesMs.count { $0 > now - 900_000 } >= 3 && startedMs > now - 60_000
    }
  }

  /// Exists while the process runs.
  struct Presence: Codable, Equatable, Sendable {
    let version: String
    /// The keys of the members that it needs and cannot reach.
    var unreachable: [String] = []
  }

  /// Processes of these releases do not report their version.
  package static let unreportedVersion: String = "0.3.0 or earlier"

  /// These three are by ``Member/key``. The key of a shortage is its kind.
  var records: [String: Record] = [:]
  var presences: [String: Presence] = [:]
  package internal(set) var troublesSinceMs: [String: Int64] = [:]
  var counts: [Member.Kind: Int] = [:]

  package init() {}

  /// - Parameter registered: the brokers that have a session, and the bookies that have an identity.
  package func list(registered: [Member], etcd: EtcdView?, nowMs: Int64) -> MemberList {
    var all: [Member] = registered
    for record in records.values where record.kind != .bookie && !registered.contains(where: { $0.key == record.key }) {
      var member = Member(record.kind, record.name)
      if presences[record.key] == nil {
        member.mark(.missing, record.hasStopped ? "it was stopped" : "it has crashed, or cannot reach etcd")
      } else if record.kind == .broker {
        member.mark(.missing, "it has no session")
      }
      all.append(member)
    }
    var list = MemberList(asOfMs: nowMs, members: etcd.map(Self.members) ?? [])
    list.etcdAlarms =
      (etcd?.hasSpaceAlarm == true ? ["NOSPACE"] : []) + (etcd?.hasCorruptionAlarm == true ? ["CORRUPT"] : [])
    // After a return to 0.3.0, the proxies run without registering.
    let isRolledBack: Bool = presences.isEmpty && registered.contains { $0.kind == .broker }
    for kind in [Member.Kind.bookie, .broker, .proxy] where kind != .proxy || !isRolledBack {
      let members: [Member] = withoutReplaced(all.filter { $0.kind == kind }, of: kind)
      list.members += members.map { examined($0, nowMs: nowMs) }.sorted { $0.name < $1.name }
      if let count = counts[kind], members.count < count {
        list.shortages.append(
          .init(kind: kind, known: members.count, expected: count, sinceMs: troublesSinceMs[kind.rawValue]))
      }
    }
    for index in list.members.indices where list.members[index].state != .up {
      list.members[index].sinceMs = troublesSinceMs[list.members[index].key]
    }
    return list
  }

  /// The next value of ``troublesSinceMs``.
  package static func troubles(in list: MemberList) -> [String: Int64] {
    var since: [String: Int64] = [:]
    for member in list.members where member.state != .up { since[member.key] = member.sinceMs ?? list.asOfMs }
    for shortage in list.shortages { since[shortage.kind.rawValue] = shortage.sinceMs ?? list.asOfMs }
    return since.mapValues { min($0, list.asOfMs) }
  }

  /// The keys of the records of replaced pods and decommissioned bookies.
  package func obsolete(in list: MemberList) -> [String] {
    presences.isEmpty ? [] : Set(records.keys).subtracting(list.members.map(\.key)).subtracting(presences.keys).sorted()
  }

  /// A pod can return under another name, so with an expected count, only the newest missing members fill it up. A missing bookie
  /// has data, and stays until it is decommissioned.
  private func withoutReplaced(_ members: [Member], of kind: Member.Kind) -> [Member] {
    guard kind != .bookie, let count = counts[kind] else { return members }
    let running: [Member] = members.filter { $0.state != .missing }
    let missing: [Member] = members.filter { $0.state == .missing }.sorted {
      (records[$0.key]?.startedMs ?? 0, $0.name) > (records[$1.key]?.startedMs ?? 0, $1.name)
    }
    return running + missing.prefix(max(0, count - running.count))
  }

  private func examined(_ member: Member, nowMs: Int64) -> Member {
    var member: Member = member
    let record: Record? = records[member.key]
    // After an outage of etcd, a presence can return later than a registration. Going back to 0.3.0 stops the process first.
    let isRecordCurrent: Bool = member.state == .missing || record?.hasStopped == false
    member.version = presences[member.key]?.version ?? (isRecordCurrent ? record?.version : Self.unreportedVersion)
    guard member.state != .missing else { return member }
    let failing: [String] = presences.filter { $0.value.unreachable.contains(member.key) }.keys.sorted()
    if !failing.isEmpty {
      let isCutOff: Bool = member.kind == .bookie && failing.count == presences.keys.count { $0.hasPrefix("broker/") }
      member.mark(isCutOff ? .unreachable : .degraded, "it does not answer " + failing.joined(separator: ", "))
    } else if record?.isCrashing(atMs: nowMs) == true {
      member.mark(.crashing, "it has crashed three times within 15 minutes")
    }
    return member
  }

  private static func members(of view: EtcdView) -> [Member] {
    view.members.map { etcd in
      var member = Member(.etcd, etcd.name, version: etcd.status?.version)
      member.isInService = !etcd.isLearner
      if let problem = view.problem(of: etcd) { member.mark(etcd.status == nil ? .missing : .degraded, problem) }
      return member
    }
  }
}
