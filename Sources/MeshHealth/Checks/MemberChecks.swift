import Members

/// Checks that every process of a region is present and reachable.
package struct MemberChecks {
  /// A restart takes less. Noticing the loss takes the rest of a minute.
  private static let graceMs: Int64 = 40_000

  let subject: Finding.Subject
  let answer: Result<MemberList, InspectionFacts.Failure>
  let deployment: Deployment
  let etcdURL: String?

  private var region: String { subject.region ?? "" }

  /// The names for a region's report, from ``Roster/troublesSinceMs``. A restart is too short to appear.
  package static func troubled(_ sinceMs: [String: Int64], nowMs: Int64) -> [String] {
    sinceMs.filter { nowMs &- $0.value >= graceMs }.keys.sorted().prefix(20).map { key in
      let parts: [Substring] = key.split(separator: "/", maxSplits: 1)
      guard parts.count == 2, let kind = Member.Kind(rawValue: String(parts[0])) else { return "a new \(key)" }
      return label(of: Member(kind, String(parts[1])))
    }
  }

  private static func label(of member: Member) -> String {
    member.name.hasPrefix(member.kind.rawValue) ? member.name : "\(member.kind) \(member.name)"
  }

  private func withEtcd(_ arguments: String) -> String { deployment.withEtcd(arguments, at: etcdURL) }

  /// Of the running bookies and proxies. Brokers report their own.
  var versions: [String] {
    guard case .success(let list) = answer else { return [] }
    return list.members.filter { [.bookie, .proxy].contains($0.kind) && $0.state != .missing }.compactMap(\.version)
  }

  var findings: [Finding] {
    switch answer {
    case .success(let list): members(list) + etcd(list)
    case .failure(let failure) where failure.httpStatus == 404:
      [
        Finding(
          .unchecked, .notice, of: subject, "the broker cannot check the region's members, or refuse revoked tokens",
          remedy: "Upgrade the region.")
      ]
    case .failure(let failure): [unread("\(failure)")]
    }
  }

  private func unread(_ reason: String) -> Finding {
    Finding(
      .members, .unknown, of: subject, reason, remedy: "Check the etcd of \(region): \(withEtcd("etcd members")).")
  }

  private func members(_ list: MemberList) -> [Finding] {
    func finding(_ text: String, sinceMs: Int64?, _ remedy: String) -> Finding {
      let ageMs: Int64 = sinceMs.map { list.asOfMs &- $0 } ?? 0
      let age: String = ageMs >= 1000 ? " (for \(Humanize.seconds(Double(ageMs / 1000))))" : ""
      return Finding(.members, ageMs >= Self.graceMs ? .warning : .notice, of: subject, text + age, remedy: remedy)
    }
    var all: [Finding] = list.metadataProblem.map { [unread($0)] } ?? []
    all += list.members.filter { $0.state != .up }.map {
      finding(
        "\(Self.label(of: $0)) is \($0.state): \($0.problem ?? "")", sinceMs: $0.sinceMs,
        deployment.repair($0, of: region, etcdURL: etcdURL))
    }
    all += list.shortages.map {
      finding(
        "only \($0.known) of \($0.expected) \($0.kind) processes have started", sinceMs: $0.sinceMs,
        deployment.start(region)
          ?? "Read the log of the \($0.kind) that does not start, or lower the number with `meridian members expect`.")
    }
    guard all.isEmpty, list.members.count > 1 else { return all }
    let counts: [String] = Member.Kind.allCases.map { kind in "\(kind): \(list.members.count { $0.kind == kind })" }
    return [Finding(.members, .ok, of: subject, counts.joined(separator: ", "))]
  }

  private func etcd(_ list: MemberList) -> [Finding] {
    var all: [Finding] = list.etcdAlarms.map { alarm in
      Finding(
        .etcd, .critical, of: subject, "etcd has raised the alarm \(alarm), and refuses writes",
        remedy: alarm == "NOSPACE"
          ? "Free space, or raise etcd's quota if this is not enough: \(withEtcd("etcd clear-alarm"))."
          : "Find the member to replace: \(withEtcd("etcd members")).")
    }
    if let problem = list.etcdProblem {
      all.append(
        problem.hasPrefix(MemberList.denied)
          ? Finding(.unchecked, .notice, of: subject, "etcd's members: \(problem)", remedy: "Monitor etcd separately.")
          : unread(problem))
    }
    let members: [Member] = list.members.filter { $0.kind == .etcd }
    if members.count == 2 {
      all.append(
        Finding(
          .etcd, .notice, of: subject, "etcd has two members, and cannot lose either",
          remedy: "Start a third with `meridian etcd run`."))
    }
    if let version = members.compactMap(\.version).filter(Self.hasStallFault).min() {
      all.append(
        Finding(
          .etcd, .notice, of: subject,
          "with etcd \(version), a stalled disk on the leader can end every broker's session",
          remedy: "Upgrade etcd to 3.5.13 or later (docs/guides/upgrade.md#upgrade-etcd)."))
    }
    return all
  }

  /// A former leader revoked leases after its stall: etcd issue 15247.
  static func hasStallFault(_ version: String) -> Bool {
    let numbers: [Int] = version.split(separator: ".").compactMap { Int($0.prefix(while: \.isNumber)) }
    return numbers.count >= 3 && numbers.lexicographicallyPrecedes(numbers[1] == 5 ? [3, 5, 13] : [3, 4, 31])
  }
}
