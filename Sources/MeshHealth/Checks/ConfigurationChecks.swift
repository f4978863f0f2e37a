import Catalog

/// Compares how the regions are configured, by their reports.
struct ConfigurationChecks {
  let statuses: [RegionStatus]
  /// The shared policy values that could be read, by namespace and region.
  let policies: [String: [String: [String: String]]]

  var findings: [Finding] {
    let unfinished: [Finding] = statuses.flatMap(restores) + statuses.flatMap(refills)
    return [incomplete, unfinished, statuses.flatMap(cursors), relays, oneSided, drift].flatMap { $0 }
  }

  private var incomplete: [Finding] {
    statuses.filter { !$0.isComplete }.map {
      Finding(
        .unchecked, .notice, of: .init(region: $0.region),
        "the region's report does not cover all topics, so gaps, quorums, cursors and retention were not fully checked",
        remedy: "Check that all of its brokers are up and upgraded, and run the command again.")
    }
  }

  /// A refill usually puts the region in doubt, which has its own finding.
  private func refills(in status: RegionStatus) -> [Finding] {
    let doubted: Set<String> = Set((status.copies ?? []).filter(\.isInDoubt).map(\.namespace.description))
    return status.namespaces.compactMap { state in
      guard let subject: String = state.refilling, !doubted.contains(state.namespace) else { return nil }
      return Finding(
        .refill, .warning, of: .init(region: status.region, namespace: state.namespace),
        "the refill of \(subject) is unfinished, so a failover to \(status.region) is refused",
        remedy:
          "If its command has stopped, run `meridian replication refill \(ShellWord.quoted(subject)) --region "
          + "\(status.region)`, or end it with --cancel.")
    }
  }

  private func restores(in status: RegionStatus) -> [Finding] {
    (status.restoring ?? []).map {
      Finding(
        .restore, .warning, of: .init(region: status.region, namespace: $0),
        "the restore into \($0) is unfinished, so its topics are closed to clients",
        remedy:
          "If its command has stopped, repeat it in the active region, or run "
          + "`meridian backup abandon-restore \($0) --context \(status.region)`.")
    }
  }

  private func cursors(of status: RegionStatus) -> [Finding] {
    status.unservedCursors.map { cursor in
      let step: String =
        cursor.remote == status.region
        ? "A broker with the wrong cluster name created it. Delete it with `meridian topics unsubscribe "
          + "\(ShellWord.quoted(cursor.topic)) -s pulsar.repl.\(status.region) --force --context \(status.region)`."
        : """
        To send the backlog, add \(cursor.remote) to the namespace's replication clusters. To delete the \
        cursor, add that cluster and then remove it.
        """
      return Finding(
        .cursor, .warning, of: .init(region: status.region),
        "no replicator is running for cursor pulsar.repl.\(cursor.remote) of \(cursor.topic)",
        remedy: "The cursor prevents the topic's storage from being freed. \(step)")
    }
  }

  private var relays: [Finding] {
    var differing: [String: Finding] = [:]
    for source in statuses {
      for state in source.namespaces {
        guard let position = state.relay, differing[state.namespace] == nil else { continue }
        for other in statuses where position.others.contains(other.region) {
          guard let theirs = other.state(of: state.namespace), theirs.relay?.digest != position.digest else { continue }
          differing[state.namespace] = Finding(
            .relayTopology, .warning, of: .init(namespace: state.namespace),
            "differs between \(source.region) and \(other.region)",
            remedy: "Compare them with `meridian replication status \(state.namespace)`, and run "
              + "`meridian replication enable` again.")
        }
      }
    }
    return differing.sorted { $0.key < $1.key }.map(\.value)
  }

  private var oneSided: [Finding] {
    statuses.flatMap { source in
      source.namespaces.flatMap { state in
        statuses.filter { state.destinations.contains($0.region) }.compactMap { destination -> Finding? in
          let (from, to): (String, String) = (source.region, destination.region)
          guard let other = destination.state(of: state.namespace), !other.destinations.contains(from),
            !other.excluded.contains(from)
          else { return nil }
          // One-way replication can be intended, but hardly between two standbys that both replicate to the active region.
          if let active: String = state.active?.region, state.destinations.contains(active),
            other.destinations.contains(active)
          {
            let regions: [String] = Set(state.destinations + other.destinations + [from]).sorted()
            return Finding(
              .oneSided, .warning, of: .init(namespace: state.namespace),
              "\(to) does not replicate to \(from), which would get no messages after a failover to \(to)",
              remedy: "Run: meridian replication enable \(state.namespace) --regions \(regions.joined(separator: ","))")
          }
          return Finding(
            .oneSided, .notice, of: .init(namespace: state.namespace),
            "\(from) replicates to \(to), but \(to) "
              + (other.exists ? "does not replicate to \(from)" : "does not have the namespace"),
            remedy:
              "To replicate in both directions: meridian replication enable \(state.namespace) --regions \(from),\(to)")
        }
      }
    }
  }

  private var drift: [Finding] {
    PolicyDrift.find(in: statuses).map { drift in
      Finding(
        .policyDrift, .notice, of: .init(namespace: drift.namespace),
        drift.description(values: policies[drift.namespace] ?? [:]),
        remedy: "If this is not intended, keep the policies in sync: meridian replication enable \(drift.namespace) "
          + "--regions \(drift.states.keys.sorted().joined(separator: ",")) --from REGION"
      ).with(.drift(drift))
    }
  }
}
