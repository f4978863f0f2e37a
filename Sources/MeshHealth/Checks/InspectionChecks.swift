import Statistics

/// Checks the brokers and the storage of each region, and says what could not be inspected.
struct InspectionChecks {
  private typealias Failure = InspectionFacts.Failure

  let facts: InspectionFacts
  let lag: MeshLag

  var findings: [Finding] {
    var (all, versions): ([Finding], Set<String>) = ([], [])
    for region in lag.regions {
      let subject: Finding.Subject = .init(region: region.name)
      switch facts.regions[region.name] {
      case nil: all.append(uninspected(region))
      case .failure(let failure)?:
        all.append(Finding(.region, .unknown, of: subject, "\(failure)", remedy: Self.remedy(failure.httpStatus)))
      case .success(let seen)?:
        all.append(
          Finding(
            .region, seen.brokers.isEmpty ? .critical : .ok, of: subject,
            "\(region.name), brokers: \(seen.brokers.count)",
            remedy: lag.deployment(of: region.name).start(region.name) ?? "Start a broker."))
        all += seen.brokers.flatMap { broker($0, of: region.name) }
        all += settings(of: subject, seen) + storage(of: subject, seen) + objectStores(of: subject, seen)
        all += orphanedLedgers(of: subject, seen)
        all += TransactionChecks(subject: subject, answer: seen.transactions).findings
        versions.formUnion(seen.brokers.compactMap(\.version))
        let members = MemberChecks(
          subject: subject, answer: seen.members, deployment: lag.deployment(of: region.name), etcdURL: seen.etcdURL)
        all += members.findings
        versions.formUnion(members.versions)
      }
    }
    all += RevocationChecks(answers: facts.revocations).findings + unchecked
    guard !versions.isEmpty else { return all }
    return all + [
      Finding(
        .versions, versions.count == 1 ? .ok : .warning, of: .init(region: facts.observer),
        versions.sorted().joined(separator: ", "),
        remedy: "Finish the upgrade, one process at a time."
          + facts.regions.keys.sorted().prefix(3).map {
            " The versions in \($0): `meridian members list --context \($0)`."
          }
          .joined())
    ]
  }

  private var unchecked: [Finding] {
    let destinations: [Finding] = Set(lag.links.map(\.lag.to)).subtracting(lag.regions.map(\.name)).sorted().map {
      Finding(
        .unchecked, .notice, of: .init(region: $0), "no report was received, so only the links to it were checked",
        remedy: "Apache Pulsar sends no reports. For a Meridian region, run `meridian doctor` with its address.")
    }
    return destinations
      + facts.unreadPolicies.sorted { $0.key < $1.key }.map {
        Finding(
          .unchecked, .notice, of: .init(region: $0.key), "failed to read the policies that differ: \($0.value)",
          remedy: "To see their values, run the command as a superuser.")
      }
  }

  private func uninspected(_ region: MeshLag.Region) -> Finding {
    let subject: Finding.Subject = .init(region: region.name)
    let start: String? = region.httpStatus == nil ? lag.deployment(of: region.name).start(region.name) : nil
    guard !region.wasAsked else {
      return Finding(
        .region, .unknown, of: subject, "\(region.adminUrl): \(region.problem ?? "no answer")",
        remedy: start ?? Self.remedy(region.httpStatus))
    }
    guard region.isCurrent else {
      return Finding(
        .region, .unknown, of: subject,
        region.ageSeconds.map { "last report \(Humanize.seconds($0)) ago" } ?? "no report yet",
        remedy: start ?? "Check that the region is running and that its links are up.")
    }
    return Finding(
      .region, .notice, of: subject,
      "status was relayed by \(region.via ?? "another region"), so the brokers were not checked",
      remedy: facts.observer == nil
        ? "To check them too, add the --context or --admin-url of \(region.name)."
        : "To check its brokers and storage, open the console of \(region.name).")
  }

  private func broker(_ broker: InspectionFacts.Broker, of region: String) -> [Finding] {
    let subject: Finding.Subject = .init(region: region, broker: broker.name)
    let address: Finding =
      switch broker.reach {
      case .reachable(let text): Finding(.address, .ok, of: subject, text)
      case .onlyInside(let problem):
        Finding(
          .address, .notice, of: subject, "reachable inside the region, but not from this machine (\(problem))",
          remedy: "This is normal behind a proxy or a port mapping. Clients on this machine need a proxy, or a "
            + "listener that they can reach.")
      case .unreachable(let problem):
        Finding(
          .address, .critical, of: subject, problem,
          remedy: "Clients cannot use this broker. Check that it is running, and correct its advertised address, DNS "
            + "or the firewall."
        ).caused(by: .members)
      }
    let observer: String = facts.observer == nil ? "this machine" : "the answering broker"
    let clock: Finding? = broker.skewMs.map {
      Finding(
        .clock, $0 < 1000 ? .ok : .warning, of: subject, "\($0) ms offset from \(observer)'s clock",
        remedy: "Run NTP on the broker and on \(observer); expiry and seeking by time use the broker's clock.")
    }
    let health: Finding? = broker.health.map { text in
      let canWrite: Bool = text.hasPrefix("ok, but")
      return Finding(
        .storage, text == "ok" ? .ok : .critical, of: subject, canWrite ? "writes succeed\(text.dropFirst(2))" : text,
        remedy: "Fix the storage error shown, and check the bookies: `meridian bookie list --context \(region)`."
      ).caused(by: text.hasPrefix("ok") ? (text.contains(" down") ? .members : nil) : .storage(region))
    }
    return [address, clock, health].compactMap { $0 }
  }

  private func settings(of subject: Finding.Subject, _ seen: InspectionFacts.Region) -> [Finding] {
    switch seen.settings {
    case .failure(let failure):
      return [Finding(.settings, .unknown, of: subject, "\(failure)", remedy: "Check the metadata store.")]
    case .success(let settings):
      guard settings.count > 1 else { return [] }
      let differences: [Finding] = SettingDifference.find(in: settings).map {
        Finding(
          .settings, .warning, of: subject, $0.description,
          remedy: "Give all brokers of the region the same value; otherwise the result depends on which broker a "
            + "client reaches.")
      }
      return differences.isEmpty
        ? [Finding(.settings, .ok, of: subject, "\(settings.count) brokers agree")] : differences
    }
  }

  private func storage(of subject: Finding.Subject, _ seen: InspectionFacts.Region) -> [Finding] {
    func finding(_ code: Finding.Code, _ result: Result<(Bool, String), Failure>, _ remedy: String) -> Finding {
      switch result {
      case .success((let isWell, let text)):
        Finding(code, isWell ? .ok : .warning, of: subject, text, remedy: remedy).caused(by: .members)
      case .failure(let failure): Finding(code, .unknown, of: subject, "\(failure)", remedy: remedy)
      }
    }
    let owners: Result<(Bool, String), Failure> = seen.owners.map { owners in
      let orphans: [String] = owners.filter { $0.value.isEmpty }.map(\.key)
      guard let first = orphans.min() else { return (true, "all \(owners.count) bundles have an owner") }
      return (false, "no owner for \(Humanize.counted(orphans.count, "bundle")), such as \(first)")
    }
    let lost: Int = (try? seen.recovery.get())?.unrecoverableLedgers ?? 0
    let copies: Result<(Bool, String), Failure> = seen.recovery.map { status in
      let text: String =
        Humanize.counted(status.underReplicatedLedgers, "under-replicated ledger")
        + (lost > 0 ? ", \(lost) with entries that no bookie can provide" : "")
      guard status.isEnabled, status.auditor != nil else { return (false, "\(text); auto-recovery is not running") }
      guard status.isPlacementCheckPending != true else {
        return (false, "\(text) so far; the auditor has not yet checked that replicas are in different racks")
      }
      return (status.underReplicatedLedgers == 0, text)
    }
    let here: String = "--context \(subject.region ?? "")"
    var repair: String =
      "Start any bookie that is down, and see what the repair waits for: `meridian ledgers underreplicated \(here)`."
    if case .success(let status) = seen.recovery {
      if !status.isEnabled {
        repair = "The count is incomplete until you enable auto-recovery: `meridian autorecovery enable \(here)`."
      } else if status.isPlacementCheckPending == true, status.underReplicatedLedgers == 0 {
        repair =
          "Wait for the check before you stop another host. After a change of racks, it starts after lostBookieRecoveryDelay. "
          + "See whether it is still pending: `meridian autorecovery status \(here)`."
      }
    }
    return [
      finding(
        .owners, owners,
        "Start a broker that the namespace's isolation policy allows, and check the owners: `meridian bundles list \(here)`."
      ),
      finding(.copies, copies, lost > 0 ? RepairCommand.recoveringLedgers(in: subject.region ?? "") : repair),
    ]
  }

  private func orphanedLedgers(of subject: Finding.Subject, _ seen: InspectionFacts.Region) -> [Finding] {
    guard let count: Int = (try? seen.recovery.get())?.orphanedLedgers, count > 0 else { return [] }
    let here: String = "--context \(subject.region ?? "")"
    return [
      Finding(
        .orphanedLedgers, .warning, of: subject,
        "the metadata lacks at least \(Humanize.counted(count, "ledger")) of the bookies, so topics may lack messages",
        remedy:
          "List them with `meridian ledgers orphaned \(here)`, and run `meridian ledgers adopt TOPIC \(here)` for "
          + "each topic. If only unwanted ledgers remain, delete them: see `meridian bookie gc --help`.")
    ]
  }

  private func objectStores(of subject: Finding.Subject, _ seen: InspectionFacts.Region) -> [Finding] {
    switch seen.objectStores {
    case .success(let checks): checks.map { objectStore($0, of: subject) }
    case .failure(let failure) where failure.httpStatus == 404:
      [
        Finding(
          .unchecked, .notice, of: subject, "the broker cannot check object stores", remedy: "Upgrade the region.")
      ]
    case .failure(let failure):
      [Finding(.objectStore, .unknown, of: subject, "\(failure)", remedy: Self.remedy(failure.httpStatus))]
    }
  }

  private func objectStore(_ check: ObjectStoreCheck, of subject: Finding.Subject) -> Finding {
    guard let store = check.store else {
      return Finding(
        .objectStore, .notice, of: subject,
        "the offload policy of \(check.usedBy) has no effect: \(check.problem ?? "it has no store")",
        remedy: "Data stays on the bookies. Correct or remove the policy.")
    }
    guard let problem = check.problem else { return Finding(.objectStore, .ok, of: subject, "\(store) is accessible") }
    return Finding(
      .objectStore, check.isConfigured ? .critical : .notice, of: subject,
      "\(store), \(check.isConfigured ? "used" : "used earlier") by \(check.usedBy): \(problem)",
      remedy: "Ledgers that are stored only there cannot be read. Check the store, its address and the credentials.")
  }

  static func remedy(_ httpStatus: Int?) -> String {
    switch httpStatus {
    case 401:
      "The region rejected the credentials. Use a token or certificate of that region; `meridian context add` stores one "
        + "for each region."
    case 403: "The role lacks permission. Use a superuser, or a role listed in observerRoles."
    case 405, 412: "Correct the name given with --listener."
    default:
      "Check the address, and that a broker is running and can reach its metadata store. `meridian members list "
        + "--metadata-store-url URL` works without a broker."
    }
  }
}
