import Catalog
import Failover
import Inputs

/// Compares the public addresses of regions and the shared addresses of their namespaces.
struct AddressChecks {
  /// The regions that exchange a namespace. Unrelated regions can have one of the same name.
  private struct Group {
    let namespace: String
    /// By region.
    let states: [String: NamespaceState]

    var regions: [String] { states.keys.sorted() }
    var active: String? { NamespaceState.Activation.latest(in: states.values)?.region }

    /// The active region's, or else any.
    var address: SharedAddress? {
      ([active].compactMap { $0 } + regions).compactMap { states[$0]?.sharedAddress }.first
    }

    func command(_ address: String) -> String {
      "`meridian failover run \(ShellWord.quoted(namespace)) --to \(ShellWord.quoted(active ?? regions[0])) "
        + "--address \(ShellWord.quoted(address))`"
    }
  }

  private let hosts: [String: [PublicHost]]
  private let groups: [Group]

  init(_ statuses: [RegionStatus]) {
    var hosts: [String: [PublicHost]] = [:]
    for status in statuses { hosts[status.region] = status.publicHosts }
    self.hosts = hosts
    let configured: [String] = hosts.values.flatMap { Set($0.filter(\.isConfigured).map(\.address)) }
    let comparesAll: Bool = Set(configured).count < configured.count
    let named: Set<String> = Set(statuses.flatMap { $0.namespaces.filter { $0.sharedAddress != nil }.map(\.namespace) })
    var copies: [String: [String: NamespaceState]] = [:]
    for status in statuses {
      for state in status.namespaces where state.exists && (comparesAll || named.contains(state.namespace)) {
        copies[state.namespace, default: [:]][status.region] = state
      }
    }
    groups = copies.sorted { $0.key < $1.key }.flatMap { Self.groups(of: $0.key, $0.value) }
  }

  /// The warnings first.
  var problems: [AddressProblem] {
    let all: [AddressProblem] =
      samePublicAddresses + groups.compactMap(disagreement) + reusedHosts + groups.flatMap(certificates)
    return all.filter { $0.severity > .notice } + all.filter { $0.severity <= .notice }
  }

  private static func groups(of namespace: String, _ states: [String: NamespaceState]) -> [Group] {
    var sets: [Set<String>] = []
    for (region, state) in states.sorted(by: { $0.key < $1.key }) {
      let own: Set<String> = Set(state.destinations + [region])
      let joined: Set<String> = own.union(sets.filter { !$0.isDisjoint(with: own) }.joined())
      sets = sets.filter { $0.isDisjoint(with: own) } + [joined]
    }
    return sets.map { set in Group(namespace: namespace, states: states.filter { set.contains($0.key) }) }
  }

  private func disagreement(in group: Group) -> AddressProblem? {
    guard let address = group.address, group.states.values.contains(where: { $0.sharedAddress != address }) else {
      return nil
    }
    let values: [String] = group.regions.map { "\($0) has \(group.states[$0]?.sharedAddress?.description ?? "none")" }
    let effect: String = group.active == nil ? ", which also makes \(group.regions[0]) the active region" : ""
    return AddressProblem(
      kind: .disagreement, namespaces: [group.namespace], regions: group.regions,
      text: "the regions disagree about the shared address of \(group.namespace): \(values.joined(separator: ", "))",
      remedy: "Run \(group.command(address.description))\(effect). If a region must stay on an earlier release, use "
        + "`--address off`.")
  }

  /// The commands refuse this, but regions can be joined and reconfigured later.
  private var reusedHosts: [AddressProblem] {
    var users: [String: [Group]] = [:]
    for group in groups {
      if let host = group.address?.host { users[host, default: []].append(group) }
    }
    return users.sorted { $0.key < $1.key }.compactMap { host, all -> AddressProblem? in
      let (names, regions): ([String], [String]) = (
        Set(all.map(\.namespace)).sorted(), Set(all.flatMap(\.regions)).sorted()
      )
      let owners: [String] = regions.filter { region in
        (hosts[region] ?? []).contains { HostPort($0.address, defaultPort: 0)?.host == host }
      }
      guard names.count > 1 || !owners.isEmpty else { return nil }
      let own: String = owners.isEmpty ? "" : ", and is a public host of \(owners.joined(separator: " and "))"
      return AddressProblem(
        kind: .reusedHost, namespaces: names, regions: regions,
        text: "\(host) is in the shared address of \(names.joined(separator: " and "))\(own)",
        remedy: "Give each namespace a DNS name of its own: \(all[0].command("HOST:PORT")).")
    }
  }

  private func certificates(in group: Group) -> [AddressProblem] {
    group.regions.flatMap { region -> [AddressProblem] in
      guard let address = group.states[region]?.sharedAddress, let own = hosts[region] else { return [] }
      return AddressProblem.certificates(at: own, in: region, for: address, of: group.namespace)
    }
  }

  /// Only a notice while all regions are active, because no client is then sent to a region's address.
  private var samePublicAddresses: [AddressProblem] {
    var affected: [[String]: [Group]] = [:]
    for group in groups {
      var owners: [String: Set<String>] = [:]
      for region in group.regions {
        for host in hosts[region] ?? [] where host.isConfigured { owners[host.address, default: []].insert(region) }
      }
      guard let first = owners.filter({ $0.value.count > 1 }).min(by: { $0.key < $1.key }) else { continue }
      affected[[first.key] + first.value.sorted(), default: []].append(group)
    }
    return affected.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { key, all -> AddressProblem in
      let regions: [String] = Array(key.dropFirst())
      return AddressProblem(
        kind: .samePublicAddress, namespaces: all.map(\.namespace), regions: regions,
        text: "\(regions.joined(separator: " and ")) have the same public address \(key[0]), so a failover cannot send "
          + "clients to one of them, and neither notices the loss of its own proxies",
        remedy:
          "Set publicServiceUrls in each region to its own hosts. For a load balancer in front of all regions, use "
          + "`meridian failover run` with `--address`.",
        severity: all.contains { $0.active != nil } ? .warning : .notice)
    }
  }
}
