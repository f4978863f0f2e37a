import Bytes
import Catalog
import JSONCoding

/// Divides what one region has of a namespace into the settings that a file can hold, and the rest.
struct ExportedCopy {
  /// The policies of the table that are exported, or that are the region's own bookkeeping. Any other is an omission.
  private static let covered: [PolicyFacts] = {
    let table: PolicyTable = PolicyTable.shared
    return [
      table.replicationClusters.facts, table.relay.facts, table.policySync.facts, table.backlogQuotaMap.facts,
      table.authPolicies.facts, table.properties.facts, table.home.facts, table.migrated.facts, table.epochTrail.facts,
      table.clientMove.facts, table.refilled.facts, table.seriesEnrolment.facts, table.copyRecord.facts,
    ] + DeclaredPolicy.all.map(\.facts)
  }()
  private static let namespaceKeys: Set<String?> = Set(covered.map(\.namespace?.key))
  private static let topicKeys: Set<String?> = Set(
    (DeclaredPolicy.ofTopics.map(\.facts) + [PolicyTable.shared.backlogQuotaMap.facts]).map(\.topic?.key))

  let region: RegionSnapshot
  private(set) var settings: NameMap<JSONValue> = [:]
  private(set) var omitted: [String] = []
  private let name: NamespaceName

  /// - Parameter members: the names of all regions in the file.
  init(_ name: NamespaceName, in region: RegionSnapshot, members: [String], parse: MeshExport.Parser) throws {
    (self.name, self.region) = (name, region)
    let all: NameMap<JSONValue> = try region.settings(of: name)
    for (key, value) in all where !NamespaceSetting(key).isImplied(among: all) { settings[key] = value }
    // The admin API stores some values that a file must not have, such as a grant of an unknown action.
    if !readsBack(settings, members, parse) {
      for (key, value) in settings where !readsBack([key: value], members, parse) {
        settings[key] = nil
        omitted.append("the invalid \(NamespaceSetting(key).label(in: name))")
      }
    }
    guard let stored = region.namespaces[name] else { return }
    omitted += omissions(of: stored.policies).map { "\($0) of \(name)" }
    for entry in stored.topics {
      omitted += [entry.local, entry.global].flatMap(Self.omissions(ofTopic:)).distinctNames.map {
        "\($0) of \(entry.topic)"
      }
    }
  }

  private func readsBack(_ values: NameMap<JSONValue>, _ members: [String], _ parse: MeshExport.Parser) -> Bool {
    let body: [String] = ["regions: \(FlowText.of([region.name]))"] + SettingsText.lines(values)
    var lines: [String] = FlowText.block("regions", members.flatMap { FlowText.entry($0, .null) })
    lines += FlowText.block("tenants", FlowText.entry(name.tenant, .null))
    lines += FlowText.block("namespaces", FlowText.block("\(name)", body))
    return (try? parse(lines.joined(separator: "\n")))?.namespaces.first?.copies.first?.settings == values
  }

  private func omissions(of policies: NamespacePolicies) -> [String] {
    var standard: NamespacePolicies = NamespacePolicies()
    if policies.bundles?.numBundles == region.defaults.bundles { standard.bundles = policies.bundles }
    func isSet(_ field: some PolicyDeclaration) -> Bool {
      policies[field, in: region.name] != standard[field, in: region.name]
    }
    var found: [String] = Self.omissions(ofOffload: policies.offloadPolicies)
    for field in PolicyTable.all {
      if let key = field.facts.namespace?.key, !Self.namespaceKeys.contains(key), isSet(field) { found.append(key) }
    }
    if policies.relay?.maxRetainedBytes != nil { found.append("the relays' maxRetainedBytes") }
    for role in region.linkRoles
    where policies.authPolicies?.namespaceAuth[role]?.contains(where: { $0 != "produce" }) == true {
      found.append("the link role's grant/\(role)")
    }
    return found
  }

  private static func omissions(ofTopic policies: TopicPolicies) -> [String] {
    func isSet(_ field: some PolicyDeclaration) -> Bool { policies[field] != nil }
    var found: [String] = omissions(ofOffload: policies.offloadPolicies)
    for field in PolicyTable.all {
      if let key = field.facts.topic?.key, !topicKeys.contains(key), isSet(field) { found.append(key) }
    }
    return found
  }

  private static func omissions(ofOffload policy: JSONValue?) -> [String] {
    let hasCredentials: Bool? = policy?.namedValues.contains { $1 != .null && OffloadDeclaration.isCredential($0, $1) }
    return hasCredentials == true ? ["the offload credentials"] : []
  }
}
