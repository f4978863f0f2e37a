import Statistics

/// The checks that need only the regions' reports, whether direct or relayed. They are pure.
struct ReplicationChecks {
  let view: MeshView
  let isStrict: Bool

  /// The certificates, links and cursors of one region.
  static func findings(of status: RegionStatus, nowMs: Int64) -> [DoctorRow] {
    let certificates = (status.report.certificates ?? []).map { certificate in
      let days = (certificate.expiresAtMs &- nowMs) / 86_400_000
      return DoctorRow(
        of: status.region, check: "certificate",
        found: "\(certificate.file) expires in \(Humanize.counted(days, "day"))",
        isWell: days >= 21,
        advice: "Issue a new certificate with `meridian certs issue`; it is reloaded without a restart.")
    }
    let links = status.report.links.map { link in
      let via: String = link.via.map { " (relayed via \($0.joined(separator: ",")))" } ?? ""
      let subject: String =
        link.isIndirect == true ? "each link of the path" : "`meridian clusters get \(link.to)` and the network path"
      return DoctorRow(
        of: status.region, check: "\(link.isIndirect == true ? "path" : "link") to \(link.to)",
        found: "\(link.state.rawValue)\(via) \(link.reason)",
        isWell: link.state == .ok || link.state == .catchingUp,
        advice: link.pausedTopics != nil && link.state == .behind
          ? "A pause holds back messages. `meridian replication pauses` shows how to resume."
          : "Check \(subject); `meridian lag` shows the backlog.")
    }
    let cursors = status.unservedCursors.map { cursor in
      DoctorRow(
        of: status.region, check: "replication cursor",
        found: "no replicator is running for cursor pulsar.repl.\(cursor.remote) of \(cursor.topic)", isWell: false,
        advice: "The cursor prevents the topic's storage from being freed. "
          + (cursor.remote == status.region
            ? "A broker with the wrong cluster name created it. Delete it with `meridian topics unsubscribe "
              + "\(cursor.topic) -s pulsar.repl.\(cursor.remote) --force`."
            : """
            To send the backlog, add \(cursor.remote) to the namespace's replication clusters. To delete the \
            cursor, add that cluster and then remove it.
            """))
    }
    let canaries: [DoctorRow] = status.report.links.compactMap { CanaryFinding($0, from: status.region)?.finding }
    return certificates + links + canaries + cursors
      + PauseFinding.all(on: status.report.links, from: status.region).map(\.finding)
  }

  /// The checks that compare regions.
  /// - Parameter policies: the shared policy values that could be read, by namespace and region.
  func findings(policies: [String: [String: [String: String]]]) -> [DoctorRow] {
    let losses = view.losses.map {
      DoctorRow(of: $0.missingIn, check: "lost messages", found: $0.description, isWell: false, advice: $0.remedy)
    }
    let retention = view.retentionNotices.map {
      isStrict
        ? DoctorRow(of: $0.region, check: "retention", found: $0.problem, isWell: false, advice: $0.remedy)
        : DoctorRow(of: $0.region, check: "retention", notice: $0.problem, hint: $0.remedy)
    }
    let withheld = view.withheldNotices.map {
      $0.isConflict
        ? DoctorRow(of: $0.namespace, check: "withheld messages", found: $0.problem, isWell: false, advice: $0.remedy)
        : DoctorRow(of: $0.namespace, check: "withheld messages", notice: $0.problem, hint: $0.remedy)
    }
    let drift = PolicyDrift.find(in: view.currentStatuses).map { drift in
      DoctorRow(
        of: drift.namespace, check: "policy drift", notice: drift.description(values: policies[drift.namespace] ?? [:]),
        hint: "If this is not intended, keep the policies in sync: meridian replication enable \(drift.namespace) "
          + "--regions \(drift.states.keys.sorted().joined(separator: ",")) --from REGION")
    }
    return losses + relays + retention + withheld + oneSided + drift
  }

  private var relays: [DoctorRow] {
    let statuses: [RegionStatus] = view.currentStatuses
    var differing: [String: DoctorRow] = [:]
    for source in statuses {
      for state in source.namespaces {
        guard let position = state.relay, differing[state.namespace] == nil else { continue }
        for other in statuses where position.others.contains(other.region) {
          guard let theirs = other.state(of: state.namespace), theirs.relay?.digest != position.digest else { continue }
          differing[state.namespace] = DoctorRow(
            of: state.namespace, check: "relay topology", found: "differs between \(source.region) and \(other.region)",
            isWell: false,
            advice:
              "Compare them with `meridian replication status \(state.namespace)`, and run `meridian replication enable` again."
          )
        }
      }
    }
    return differing.sorted { $0.key < $1.key }.map(\.value)
      + view.blockedRelays.map {
        DoctorRow(of: $0.relay, check: "relay", found: $0.problem, isWell: false, advice: $0.remedy)
      }
  }

  private var oneSided: [DoctorRow] {
    let statuses = view.currentStatuses
    return statuses.flatMap { source in
      source.namespaces.flatMap { state in
        statuses.filter { state.destinations.contains($0.region) }.compactMap { destination -> DoctorRow? in
          guard let other = destination.state(of: state.namespace), !other.destinations.contains(source.region) else {
            return nil
          }
          let (from, to) = (source.region, destination.region)
          return DoctorRow(
            of: state.namespace, check: "one-sided replication",
            notice: "\(from) replicates to \(to), but \(to) "
              + (other.exists ? "does not replicate to \(from)" : "does not have the namespace"),
            hint:
              "To replicate in both directions: meridian replication enable \(state.namespace) --regions \(from),\(to)")
        }
      }
    }
  }
}
