/// Bookies that store the same entries.
package struct ReplicaSet: Sendable {
  /// One of the ledgers with such entries.
  let ledger: Int64
  let bookies: Set<String>
  /// Those whose replicas are damaged or may be incomplete.
  let doubtful: Set<String>
  let ackQuorum: Int
  /// Whether a writer still adds entries.
  let isOpen: Bool

  package init(ledger: Int64, bookies: Set<String>, doubtful: Set<String>, ackQuorum: Int, isOpen: Bool) {
    (self.ledger, self.bookies, self.doubtful, self.ackQuorum, self.isOpen) = (
      ledger, bookies, doubtful, ackQuorum, isOpen
    )
  }
}

/// Whether stopping members would cost a quorum, the last broker or proxy, or the last replica of a ledger.
///
/// Where there never was redundancy, waiting would not help, so the outage is only a notice.
package struct StopVerdict: Codable, Equatable, Sendable {
  package private(set) var ok: Bool = true
  package private(set) var problems: [String] = []
  package private(set) var notices: [String] = []

  package init(stopping targets: [Member], oneAtATime: Bool, in list: MemberList, replicas: [ReplicaSet]) {
    for target in targets where target.isDown { note("\(target.kind) \(target.name) is already down") }
    let running: [Member] = targets.filter { !$0.isDown }
    for group in oneAtATime ? running.map({ [$0] }) : [running] {
      for kind in Member.Kind.allCases {
        let stopped: Set<String> = Set(group.filter { $0.kind == kind }.map(\.name))
        guard !stopped.isEmpty else { continue }
        let all: [Member] = list.members.filter { $0.kind == kind }
        switch kind {
        case .etcd:
          let voters: [Member] = all.filter(\.isInService)
          require(voters.count / 2 + 1, of: voters, stopping: stopped, "etcd would lose its quorum")
        case .broker, .proxy: require(1, of: all, stopping: stopped, "no \(kind) would serve clients")
        case .bookie: judge(replicas, on: all, stopping: stopped)
        }
      }
    }
    if list.etcdAlarms.contains("NOSPACE"), running.contains(where: { $0.kind != .etcd }) {
      note("etcd is full, so a broker or bookie cannot start again before `meridian etcd clear-alarm`")
    }
  }

  /// The members that the names stand for. The name of a kind stands for all of its members.
  package static func targets(_ names: [String], in list: MemberList) throws(MemberError) -> [Member] {
    var targets: [Member] = []
    for name in names {
      let unread: String? = list.metadataProblem ?? list.etcdProblem
      if let member = try list.member(named: name), member.name == name || Member.Kind(rawValue: name) == nil {
        targets.append(member)
      } else if let kind = Member.Kind(rawValue: name) {
        if let problem = kind == .etcd ? list.etcdProblem : list.metadataProblem {
          throw MemberError("failed to check \(name): \(problem)")
        }
        targets += list.members.filter { $0.kind == kind }
      } else if let unread {
        throw MemberError("failed to check \(name): \(unread)")
      } else if !name.contains("proxy") || list.members.contains(where: { $0.kind == .proxy }) {
        // The exception is for proxies of 0.3.0, which do not register.
        throw MemberError("member \(name) not found; `meridian members list` shows the names")
      }
    }
    return targets
  }

  private mutating func judge(_ replicas: [ReplicaSet], on bookies: [Member], stopping stopped: Set<String>) {
    for quorum in Set(replicas.filter(\.isOpen).map(\.bookies.count)).sorted() {
      require(
        quorum, of: bookies, stopping: stopped, "fewer than the write quorum of \(quorum) bookies would accept writes")
    }
    let remaining: Set<String> = Set(bookies.filter { $0.state == .up }.map(\.name)).subtracting(stopped)
    let affected: [ReplicaSet] = replicas.filter { !$0.bookies.isDisjoint(with: stopped) }.sorted {
      $0.ledger < $1.ledger
    }
    if let set = affected.first(where: { $0.bookies.count == 1 }) {
      note("ledger \(set.ledger) was written with one replica, and is unreadable while its bookie is stopped")
    }
    // An acknowledged entry may be on no more bookies than the ack quorum.
    let endangered: ReplicaSet? = affected.first {
      $0.bookies.subtracting(remaining).union($0.doubtful).count >= max(2, $0.ackQuorum)
    }
    if let set = endangered {
      refuse(
        "without \(Self.text(stopped)), entries of ledger \(set.ledger) may have no readable replica (they are on \(Self.text(set.bookies))); "
          + "start the bookies that are down, or wait for auto-recovery")
    }
  }

  private mutating func require(_ needed: Int, of all: [Member], stopping stopped: Set<String>, _ consequence: String) {
    let serving: [Member] = all.filter { $0.isInService && !$0.isDown }
    let healthy: Set<String> = Set(serving.filter { $0.state == .up }.map(\.name))
    guard serving.contains(where: { stopped.contains($0.name) }), healthy.subtracting(stopped).count < needed else {
      return
    }
    let text: String = "without \(Self.text(stopped)), \(consequence)"
    guard all.count > needed else { return note("\(text) until it returns, because the region has no spare") }
    // If none is healthy, a restart may be the repair.
    guard !healthy.isEmpty else { return note("\(text), but none is healthy now") }
    let others: Set<String> = Set(all.map(\.name)).subtracting(healthy).subtracting(stopped)
    refuse(text + (others.isEmpty ? "" : "; first repair \(Self.text(others))"))
  }

  private mutating func refuse(_ text: String) {
    ok = false
    problems.append(text)
  }

  private mutating func note(_ text: String) {
    if !notices.contains(text) { notices.append(text) }
  }

  private static func text(_ names: Set<String>) -> String { names.sorted().joined(separator: ", ") }
}
