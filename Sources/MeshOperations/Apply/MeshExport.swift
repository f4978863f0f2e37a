import Bytes
import Catalog
import Election
import JSONCoding

/// The mesh file that describes regions as they are. It has no keys, tokens or offload credentials.
package struct MeshExport: Sendable {
  /// Reads the text of a mesh file. The export uses it to find the values that a file cannot hold.
  package typealias Parser = (String) throws -> MeshSpec

  package private(set) var lines: [String] = []
  /// What the file leaves out, one sentence each.
  package private(set) var notes: [String] = []

  private let snapshots: [RegionSnapshot]
  private var regions: [RegionSnapshot] { snapshots.filter { !$0.isWitness } }

  /// Throws unless every member answers: a file without one of them would later prune it.
  package init(reading members: MeshMembers, parse: Parser) async throws {
    guard members.failures.isEmpty else { throw MeshError(lines: members.failures.values.sorted()) }
    let results: [Result<RegionSnapshot, any Error>] = await members.clients.results {
      try await RegionSnapshot(reading: $0, detailed: nil)
    }
    var contexts: [String: String] = [:]
    for client in members.clients { contexts[client.name] = client.endpoint.name }
    try self.init(results.map { try $0.get() }, contexts: contexts, parse: parse)
  }

  init(_ snapshots: [RegionSnapshot], contexts: [String: String] = [:], parse: Parser) throws {
    self.snapshots = snapshots
    let unreadable: [String] = snapshots.flatMap(\.unreadable).map { "failed to read \($0): \($1)" }
    guard unreadable.isEmpty else { throw MeshError(lines: unreadable.sorted()) }
    guard !regions.isEmpty else { throw MeshError("only witnesses were found; name the regions with --context") }
    section("regions", regions.map { "\(FlowText.of($0.name)): \(FlowText.of(.object(fields(of: $0, contexts))))" })
    let witness: RegionSnapshot? = snapshots.first(where: \.isWitness)
    if let witness {
      let values: NameMap<JSONValue> = fields(of: witness, contexts).merging(["name": .string(witness.name)]) { $1 }
      lines += ["", "witness: \(FlowText.of(.object(values)))"]
    }
    section("links", links())
    let names: [NamespaceName] = try Set(regions.flatMap(\.namespaces.keys)).sorted().filter { name in
      try !regions.allSatisfy { try $0.namespaces[name] == nil || $0.isUntouchedDefault(name) }
    }
    section("tenants", tenants(of: names))
    try addNamespaces(names, parse)
    lines.removeFirst()
    let included: [String] = regions.map(\.name) + [witness?.name].compactMap { $0 }
    for other in Set(regions.flatMap(\.clusters.keys)).subtracting(included).sorted() {
      notes.append("\(other) is joined, but is not in the file, so --prune would remove it. Add --context \(other).")
    }
  }

  /// What applying `spec` would change in the regions as they were read. Empty if the file describes them exactly.
  package func differences(from spec: MeshSpec) throws -> [String] {
    var plan: ApplyPlan = ApplyPlan(prunes: false)
    let byName: [String: RegionSnapshot] = Dictionary(snapshots.map { ($0.name, $0) }) { first, _ in first }
    try MeshDiff(spec: spec, regions: byName).addSteps(to: &plan)
    let unjoined: [MeshSpec.Link] = spec.links.filter {
      byName[$0.one]?.clusters[$0.other]?.isJoined != true || byName[$0.other]?.clusters[$0.one]?.isJoined != true
    }
    return unjoined.map { "join \($0.one) and \($0.other)" } + plan.steps
  }

  private mutating func addNamespaces(_ names: [NamespaceName], _ parse: Parser) throws {
    var (body, omitted): ([String], [String: [String]]) = ([], [:])
    for name in names {
      let copies: [ExportedCopy] = try regions.filter { $0.namespaces[name] != nil }.map {
        try ExportedCopy(name, in: $0, members: snapshots.map(\.name), parse: parse)
      }
      body += try NamespaceExport(name, copies: copies).lines()
      for copy in copies {
        for what in copy.omitted { omitted[what, default: []].append(copy.region.name) }
      }
    }
    section("namespaces", body)
    notes += omitted.map { "the file omits \($0) in \($1.joined(separator: ", "))." }.sorted()
  }

  private mutating func section(_ key: String, _ body: [String]) {
    if !body.isEmpty { lines += ["", "\(key):"] + body.map { "  \($0)" } }
  }

  private func fields(of member: RegionSnapshot, _ contexts: [String: String]) -> NameMap<JSONValue> {
    var fields: NameMap<JSONValue> = [:]
    if let context = contexts[member.name], context != member.name { fields["context"] = .string(context) }
    // `join --link-url` leaves a peer record without a discovered address.
    let chosen: Set<String?> = Set(
      regions.compactMap { region -> String?? in
        guard let record = region.clusters[member.name], record.isJoined else { return nil }
        let discovered: ClusterData? = region.peers[member.name]?.discovered
        return .some(discovered != nil && discovered?.brokerServiceUrlTls == nil ? record.brokerServiceUrlTls : nil)
      })
    if chosen.count == 1, case let url?? = chosen.first { fields["linkUrl"] = .string(url) }
    return fields
  }

  private func links() -> [String] {
    regions.enumerated().flatMap { index, one in
      regions.dropFirst(index + 1).compactMap { other -> String? in
        guard one.clusters[other.name]?.isJoined == true || other.clusters[one.name]?.isJoined == true else {
          return nil
        }
        var limits: NameMap<JSONValue> = [:]
        limits[one.name] = one.bandwidth[other.name].map(JSONValue.integer)
        limits[other.name] = other.bandwidth[one.name].map(JSONValue.integer)
        let limit: JSONValue? = limits[one.name] == limits[other.name] ? limits[one.name] : .object(limits)
        let suffix: String = limit.map { ", replicationBandwidth: \(FlowText.of($0))" } ?? ""
        return "- { between: \(FlowText.of([one.name, other.name]))\(suffix) }"
      }
    }
  }

  private func tenants(of namespaces: [NamespaceName]) -> [String] {
    let names: [String] = Set(regions.flatMap(\.tenants.keys)).sorted().filter { name in
      !RegionSnapshot.builtInTenants.contains(name) || namespaces.contains { $0.tenant == name }
        || regions.contains { $0.enforcedDeny[name]?.isEmpty == false }
    }
    return names.flatMap { name -> [String] in
      let holders: [RegionSnapshot] = regions.filter { $0.tenants[name] != nil }
      let roles: [[String]] = holders.map { $0.tenants[name]?.adminRoles.filter { !$0.isEmpty }.distinctNames ?? [] }
      let common: [String] = Set(roles).count == 1 ? roles[0] : []
      var body: [String] = ["regions: \(FlowText.of(holders.map(\.name)))"]
      if !common.isEmpty { body.append("adminRoles: \(FlowText.of(common))") }
      let denied: Set<[String]> = Set(holders.map { $0.enforcedDeny[name, default: []].distinctNames })
      if denied.count == 1, let list = denied.first, !list.isEmpty {
        body.append("\(NamespaceSetting.enforcedDeny): \(FlowText.of(list))")
      }
      var overrides: [String] = []
      for (region, own) in zip(holders, roles) {
        var fields: NameMap<JSONValue> = [:]
        let known: [String] = regions.map(\.name).filter { $0 == region.name || region.clusters[$0] != nil }
        let allowed: [String] = known.filter { region.tenants[name]?.allowedClusters.contains($0) == true }
        if allowed != holders.map(\.name).filter(known.contains) {
          fields["regions"] = .array(allowed.map { .string($0) })
        }
        if denied.count > 1, let list = region.enforcedDeny[name], !list.isEmpty {
          fields[NamespaceSetting.enforcedDeny] = JSONValue(names: list)
        }
        if own != common { fields["adminRoles"] = .array(own.map { .string($0) }) }
        if !fields.isEmpty { overrides.append("  \(FlowText.of(region.name)): \(FlowText.of(.object(fields)))") }
      }
      if !overrides.isEmpty { body += ["overrides:"] + overrides }
      return FlowText.block(name, body)
    }
  }
}
