import Statistics

/// Names what limits each region and who causes it, the disks that fill up, and the lag targets that are missed.
struct LoadChecks {
  private static let urgentSeconds: Double = 3600

  let lag: MeshLag

  var findings: [Finding] {
    let regions: [Finding] = lag.regions.flatMap { region -> [Finding] in
      guard let load: RegionLoad = lag.loads[region.name] else { return [] }
      return load.bottlenecks.map { Self.finding($0, in: region.name) }
        + [Self.disks(load, in: region.name), Self.protection(load, in: region.name)].compactMap { $0 }
    }
    return lag.namespaces.compactMap(target) + regions
  }

  /// Why a link that works is slow, if one of its ends knows.
  func cause(from: String, to: String) -> String? {
    [to, from].lazy.compactMap { region in
      lag.loads[region]?.bottlenecks.first { $0.resource != RegionLoad.Bottleneck.resources.memory }.map {
        "In \(region), \(Self.finding($0, in: region).sentences)"
      }
    }.first
  }

  private func target(of row: MeshLag.Namespace) -> Finding? {
    guard row.isCurrent, let target = row.lag.targetSeconds, let behind = row.lag.behindSeconds, behind > target else {
      return nil
    }
    return Finding(
      .lagTarget, .warning, of: row.subject,
      "\(row.lag.namespace) is \(Humanize.seconds(behind)) behind from \(row.from) to \(row.lag.to), and misses its target of \(Humanize.seconds(target))",
      remedy: "Producers are slowed only while the link works. Repair the link, or wait for the backlog to drain.",
      headline: "\(row.lag.namespace) misses its lag target")
  }

  private static func finding(_ found: RegionLoad.Bottleneck, in region: String) -> Finding {
    let broker: String = found.broker.map { "broker \($0)" } ?? "the broker"
    let limit: String = "or limit the tenant with `meridian namespaces set-lag-target` or `set-publish-rate`."
    let (state, remedy): (String, String) =
      switch found.resource {
      case RegionLoad.Bottleneck.resources.storage:
        ("the bookies of \(broker) are saturated", "Add bookies or faster disks, \(limit)")
      case RegionLoad.Bottleneck.resources.cpu: ("\(broker) is short of CPU time", "Add CPUs or brokers, \(limit)")
      case RegionLoad.Bottleneck.resources.memory:
        ("consumers of \(broker) wait for memory", "Give the broker more memory, or add brokers.")
      default: ("\(broker) is short of \(found.resource)", "")
      }
    let user: String? = found.heaviest.map {
      "; tenant \($0.tenant) causes \(percent($0)) of the load and gets \(Humanize.megabytes($0.bytesPerSecond)) MB/s"
    }
    return Finding(.bottleneck, .notice, of: .init(region: region), state + (user ?? ""), remedy: remedy)
  }

  private static func disks(_ load: RegionLoad, in region: String) -> Finding? {
    guard let first = load.disks.first else { return nil }
    let others: String =
      load.disks.count > 1 ? ", and \(Humanize.counted(load.disks.count - 1, "other")) within a day" : ""
    let writer: String? = RegionLoad.User(heaviestOf: load.writers).map {
      "; tenant \($0.tenant) writes \(percent($0)) of the data"
    }
    return Finding(
      .diskSpace, first.secondsLeft < urgentSeconds && writer != nil ? .warning : .notice, of: .init(region: region),
      "the disk of \(first.bookie) will be full in about \(Humanize.seconds(first.secondsLeft))\(others)\(writer ?? "; the cause is not publishing")",
      remedy: "Add disk space, or shorten retention and backlogs. A bookie with a full disk becomes read-only.")
  }

  private static func protection(_ load: RegionLoad, in region: String) -> Finding? {
    guard let protected: [String: Int64] = load.protected, !protected.isEmpty else { return nil }
    let names: [String] = protected.sorted { $0.key < $1.key }.map {
      "\($0.key) (\(Humanize.seconds(Double($0.value))))"
    }
    return Finding(
      .diskSpace, .notice, of: .init(region: region),
      "a bookie is running out of disk space, and protection delays trimming in \(names.joined(separator: ", "))",
      remedy:
        "Protected data is never deleted to free space. Add disk space, or run `meridian namespaces protect` with a shorter --keep."
    )
  }

  private static func percent(_ user: RegionLoad.User) -> String { Humanize.fixed(user.share * 100, digits: 0) + "%" }
}
