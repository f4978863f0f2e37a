import Bytes
import Catalog
import Election
import JSONCoding

/// One namespace in an exported mesh file. A value that is not the same in all regions goes under `overrides`.
struct NamespaceExport {
  private let name: NamespaceName
  private let holders: [RegionSnapshot]
  private let settings: [NameMap<JSONValue>]

  init(_ name: NamespaceName, copies: [ExportedCopy]) {
    (self.name, holders, settings) = (name, copies.map(\.region), copies.map(\.settings))
  }

  private var names: [String] { holders.map(\.name) }
  private var hasRelays: Bool { holders.contains { $0.namespaces[name]?.policies.relay != nil } }

  func lines() throws -> [String] {
    var own: [NameMap<JSONValue>] = settings
    var common: NameMap<JSONValue> = [:]
    var body: [String] = ["regions: \(FlowText.of(names))"]
    let targets: [String] = names.filter { target in holders.contains { destinations(of: $0).contains(target) } }
    if names.count > 1, targets != names { body.append("sendTo: \(FlowText.of(targets))") }
    if let quorum = commonQuorum() {
      body.append("replicationQuorum: \(quorum)")
      for index in own.indices { own[index][NamespaceSetting.quorum] = nil }
    }
    let stored: [NameMap<JSONValue>] = own
    for key in stored.flatMap(\.keys).distinctNames {
      let (setting, values): (NamespaceSetting, [JSONValue?]) = (NamespaceSetting(key), stored.map { $0[key] })
      let shared: Set<JSONValue?> = Set(
        zip(holders, values).filter { $0.0.namespaces[name]?.overrides(setting.name, of: setting.topic) != true }.map(
          \.1))
      if shared.count == 1, !values.contains(nil) { common[key] = shared.first ?? nil }
      for index in own.indices where values[index] == nil || values[index] == common[key] { own[index][key] = nil }
    }
    body += try switches() + shortForms(&common) + SettingsText.lines(common)
    var overrides: [String] = []
    for (region, values) in zip(holders, own) {
      var lines: [String] = SettingsText.lines(values)
      let expected: [String] = targets.filter {
        $0 != region.name && (hasRelays || region.clusters[$0]?.isJoined == true)
      }
      if destinations(of: region) != expected {
        lines.insert("sendTo: \(FlowText.of(destinations(of: region)))", at: 0)
      }
      overrides += FlowText.block(region.name, lines)
    }
    return FlowText.block("\(name)", body + FlowText.block("overrides", overrides))
  }

  private func destinations(of region: RegionSnapshot) -> [String] {
    names.filter(region.destinations(of: name).contains)
  }

  private func commonQuorum() -> String? {
    let senders: [RegionSnapshot] = holders.filter { !destinations(of: $0).isEmpty }
    let quorums: Set<ReplicationQuorum?> = Set(senders.map { $0.namespaces[name]?.policies.replicationQuorum })
    guard quorums.count == 1, case let quorum?? = quorums.first,
      senders.allSatisfy({ destinations(of: $0).count + 1 >= quorum.regions })
    else { return nil }
    return quorum.maxLagMs == 0 ? "\(quorum.regions)" : "{ regions: \(quorum.regions), maxLag: \(quorum.maxLagMs)ms }"
  }

  private func switches() -> [String] {
    let copies: [RegionSnapshot.Namespace] = holders.compactMap { $0.namespaces[name] }
    var lines: [String] = hasRelays ? ["relay: true"] : []
    if copies.contains(where: { $0.sync?.regions.isEmpty == false }) { lines.append("syncPolicies: true") }
    if copies.contains(where: { $0.issuers.keys.contains(where: names.contains) }) {
      lines.append("shareCredentials: true")
    }
    if copies.count > 1, copies.compactMap(\.home).max()?.messageIDs == .shared { lines.append("messageIds: shared") }
    // The file has no place for a region's own value, and health reports regions that disagree.
    if copies.count > 1, Set(copies.map(\.sharedAddress)).count == 1, let address = copies.first?.sharedAddress {
      lines.append("address: \(FlowText.of(address.description))")
    }
    guard let policy = holders.compactMap({ $0.vote(on: name) }).first(where: { !$0.isDisabled })?.policy else {
      return lines
    }
    let chosen: [String] = ElectionSetup.options(of: policy).map { "\($0): true" }
    return lines + ["autoFailover: \(chosen.isEmpty ? "true" : "{ \(chosen.joined(separator: ", ")) }")"]
  }

  /// Takes the values that a topology file has keys of its own for.
  private func shortForms(_ values: inout NameMap<JSONValue>) throws -> [String] {
    var lines: [String] = ["deduplication", "replicateSubscriptions"].compactMap { key in
      values.removeValue(forKey: key).map { "\(key): \(FlowText.of($0))" }
    }
    guard let json = values[NamespaceSetting.retention] else { return lines }
    let retention: RetentionPolicies = try DeclaredPolicy.decode(RetentionPolicies.self, json)
    let (minutes, mebibytes): (Int, Int64) = (retention.retentionTimeInMinutes, retention.retentionSizeInMB)
    // A century is well within what a duration can be.
    guard minutes > 0 || mebibytes > 0, minutes < 100 * 365 * 1440 else { return lines }
    values[NamespaceSetting.retention] = nil
    if minutes > 0 {
      let time: String =
        minutes % 1440 == 0 ? "\(minutes / 1440)d" : minutes % 60 == 0 ? "\(minutes / 60)h" : "\(minutes)m"
      lines.append("retentionTime: \(time)")
    }
    if mebibytes > 0 {
      lines.append("retentionSize: \(mebibytes % 1024 == 0 ? "\(mebibytes / 1024)G" : "\(mebibytes)M")")
    }
    return lines
  }
}
