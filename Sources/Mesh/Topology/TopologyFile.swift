import MeshOperations
import Catalog
import EventLoops
import Inputs
import YAML

/// Reads topology files (YAML) into a ``Topology``.
///
/// Every key is checked: an unknown one is an error that names the line and what is allowed there.
public struct TopologyFile {
  private let nodes: TopologyNodes
  /// Whether the regions exist already, so that the file gives them no ports.
  private let isForApply: Bool
  private let brokerSettings: BrokerSettingsReader
  /// For a better error where the witness is listed as a region.
  private var witnessName: String?

  /// Parses the text of a file.
  ///
  /// - Parameters:
  ///   - text: the YAML.
  ///   - file: the name for messages.
  /// - Throws: ``TopologyError``.
  public static func parse(_ text: String, file: String) throws -> Topology {
    try parse(text, file: file, isForApply: false)
  }

  /// Parses a file, and also checks the keys and values of its `settings`.
  package static func parse(_ text: String, file: String, rules: SettingsRules) throws -> Topology {
    try parse(text, file: file, isForApply: false, rules: rules)
  }

  /// Parses a file for `meridian mesh apply`.
  package static func parse(applying text: String, file: String) throws -> Topology {
    try parse(text, file: file, isForApply: true)
  }

  /// Parses what `meridian mesh export` writes, in which regions have their cluster names.
  package static func spec(ofExport text: String) throws -> MeshSpec {
    try parse(applying: text, file: "the export").spec()
  }

  private static func parse(_ text: String, file: String, isForApply: Bool, rules: SettingsRules? = nil) throws
    -> Topology
  {
    let root: YAMLNode?
    do {
      root = try YAMLReader.read(text)
    } catch {
      throw TopologyError(file, line: nil, "not valid YAML: \(error)\(isForApply ? remedy(for: error) : "")")
    }
    guard let root else { throw TopologyError(file, line: nil, "the file is empty; it needs a `regions` section") }
    let nodes: TopologyNodes = TopologyNodes(file: file)
    var reader: TopologyFile = TopologyFile(
      nodes: nodes, isForApply: isForApply, brokerSettings: BrokerSettingsReader(nodes: nodes, rules: rules))
    return try reader.topology(root)
  }

  private static func remedy(for error: YAMLError) -> String {
    if error.kind == .duplicateKey { return "; remove one of the two" }
    return error.kind == .secondDocument ? "; remove that `---`, or apply each document by itself" : ""
  }

  private mutating func topology(_ root: YAMLNode) throws -> Topology {
    let fields = try nodes.mapping(
      root, "the file",
      allowed: [
        "regions", "links", "tenants", "namespaces", "authentication", "adminFrom", "witness", "shareCredentials",
        "settings",
      ])
    guard let regionsNode = fields["regions"] else { throw nodes.fail(root, "there is no `regions` section") }
    var topology = Topology(regions: [], links: [], tenants: [], namespaces: [])
    if let node = fields["authentication"] {
      topology.authenticates = try nodes.value(node, "authentication", BooleanText.read)
    }
    try brokerSettings.check(common: fields["settings"])

    for (index, (name, node)) in try nodes.entries(regionsNode, "regions").enumerated() {
      try checkName(name, node)
      let region = try nodes.mapping(
        node, "region \(name)",
        allowed: ["pulsar", "pulsarTls", "admin", "brokers", "bookies", "settings"] + Self.joinKeys)
      let base = 10_000 * (index + 1)
      topology.regions.append(
        .init(
          name: name, pulsarPort: try port(region["pulsar"], default: base + 6650),
          pulsarTLSPort: try port(region["pulsarTls"], default: base + 6651),
          adminPort: try port(region["admin"], default: base + 8080)))
      try readJoin(region, into: &topology.regions[index])
      if region["brokers"] != nil || region["bookies"] != nil {
        topology.regions[index].brokers = try count(region["brokers"], "brokers", 1...9)
        topology.regions[index].bookies = try count(region["bookies"], "bookies", 3...9)
      }
      topology.regions[index].settings = try brokerSettings.settings(
        of: topology.regions[index], own: region["settings"], common: fields["settings"])
    }
    guard !topology.regions.isEmpty else { throw nodes.fail(regionsNode, "`regions` must list at least one region") }
    topology.witness = try fields["witness"].map { try witness($0, topology) }
    witnessName = topology.witness?.name
    var ports: [Int: String] = [:]
    for region in topology.members where !isForApply {
      let own: YAMLNode? = try nodes.entries(regionsNode, "regions").first { $0.0 == region.name }?.1
      let place: YAMLNode = own ?? fields["witness"] ?? regionsNode
      for (_, port) in region.parts.flatMap(\.ports) {
        guard port <= 65_535 else {
          throw nodes.fail(
            place, "\(region.isWitness ? "witness" : "region") \(region.name) would need port \(port); set lower ports")
        }
        if let other = ports.updateValue(region.name, forKey: port) {
          throw nodes.fail(place, "port \(port) is used twice, by \(other) and \(region.name)")
        }
      }
    }

    if let node = fields["links"] { topology.links = try links(node, topology) }
    if let witness = topology.witness?.name {
      let unlinked: [Topology.Region] = topology.regions.filter { topology.link($0.name, witness) == nil }
      topology.links += unlinked.map { Topology.Link(ends: [$0.name, witness]) }
    }
    if let node = fields["adminFrom"] { topology.adminFrom = try adminFrom(node, topology) }
    if let node = fields["tenants"] {
      for (name, tenant) in try nodes.entries(node, "tenants") {
        topology.tenants.append(try self.tenant(name, tenant, topology))
      }
    }
    let shares: Bool? = try fields["shareCredentials"].map { try nodes.value($0, "shareCredentials", BooleanText.read) }
    if let node = fields["namespaces"] {
      for (name, namespace) in try nodes.entries(node, "namespaces") {
        var read: Topology.Namespace = try self.namespace(name, namespace, topology)
        if read.regions.contains(where: { !topology.destinations(of: read, from: $0).isEmpty }) {
          read.shareCredentials = read.shareCredentials ?? shares
        }
        topology.namespaces.append(read)
      }
    }
    topology.unitWarnings = nodes.warnings.lines
    return topology
  }

  private static let joinKeys: [String] = ["context", "linkUrl", "listener"]

  private func readJoin(_ values: [String: YAMLNode], into region: inout Topology.Region) throws {
    region.context = try values["context"].map { try nodes.value($0, "context") { $0 } }
    region.listener = try values["listener"].map { try nodes.value($0, "listener") { $0 } }
    guard let node = values["linkUrl"] else { return }
    region.linkURL = try nodes.value(node, "linkUrl") { text throws(InputError) in
      try RegionArgument(readingLinkURL: "region=\(text)").url
    }
  }

  private func tenant(_ name: String, _ node: YAMLNode, _ topology: Topology) throws -> Topology.Tenant {
    let values: [String: YAMLNode] = try nodes.mapping(
      node, "tenant \(name)", allowed: ["regions", "adminRoles", NamespaceSetting.enforcedDeny, "overrides"])
    guard NamespaceName.isValidPart(name) else { throw nodes.fail(node, "tenant \(name.shown) \(Self.letters)") }
    let known: [String] = topology.regions.map(\.name)
    var tenant: Topology.Tenant = Topology.Tenant(name: name, regions: try regionList(values["regions"], known))
    tenant.adminRoles = try values["adminRoles"].map { try nodes.words($0, "adminRoles") } ?? []
    let denied: [String]? = try SettingsReader.enforcedDeny(in: values, nodes)
    for region in tenant.regions { tenant.enforcedDeny[region] = denied }
    for (region, node) in try overrides(values["overrides"], of: tenant.regions) {
      let own: [String: YAMLNode] = try nodes.mapping(
        node, "the overrides of \(region)", allowed: ["regions", "adminRoles", NamespaceSetting.enforcedDeny])
      tenant.enforcedDeny[region] = try SettingsReader.enforcedDeny(in: own, nodes) ?? denied
      tenant.overrides[region] = TenantInfo(
        adminRoles: try own["adminRoles"].map { try nodes.words($0, "adminRoles") } ?? tenant.adminRoles,
        allowedClusters: try regionList(own["regions"], known, default: tenant.regions))
    }
    return tenant
  }

  private func overrides(_ node: YAMLNode?, of regions: [String]) throws -> [(String, YAMLNode)] {
    let entries: [(String, YAMLNode)] = try node.map { try nodes.entries($0, "overrides") } ?? []
    if let (name, node) = entries.first(where: { !regions.contains($0.0) }) {
      throw nodes.fail(node, "`overrides` names \(name.shown); expected one of \(regions.joined(separator: ", "))")
    }
    return entries
  }

  private func witness(_ node: YAMLNode, _ topology: Topology) throws -> Topology.Region {
    var values: [String: YAMLNode] = ["name": node]
    if node.mapping != nil {
      values = try nodes.mapping(
        node, "witness", allowed: ["name", "pulsar", "pulsarTls", "admin", "settings"] + Self.joinKeys)
    }
    guard let name = values["name"]?.string, node.mapping != nil || (try? BooleanText.read(name)) == nil else {
      throw nodes.fail(
        node, "`witness` must be a name, such as `witness: ap`, or a mapping such as { name: ap, admin: 38080 }")
    }
    try checkName(name, node)
    guard topology.region(name) == nil else {
      throw nodes.fail(
        node, "witness `\(name)` is also declared under `regions`; remove it there, or choose another name")
    }
    let base: Int = 10_000 * (topology.regions.count + 1)
    var witness: Topology.Region = Topology.Region(
      name: name, pulsarPort: try port(values["pulsar"], default: base + 6650),
      pulsarTLSPort: try port(values["pulsarTls"], default: base + 6651),
      adminPort: try port(values["admin"], default: base + 8080))
    witness.isWitness = true
    try readJoin(values, into: &witness)
    // The common settings are for brokers with topics and clients, and a witness refuses some of them.
    witness.settings = try brokerSettings.settings(of: witness, own: values["settings"], common: nil)
    return witness
  }

  private func autoFailover(_ node: YAMLNode, of namespace: Topology.Namespace, _ topology: Topology) throws
    -> Topology.AutoFailover
  {
    var failover: Topology.AutoFailover = Topology.AutoFailover(isEnabled: true)
    if node.mapping == nil {
      failover.isEnabled = try nodes.value(node, "autoFailover", BooleanText.read)
    } else {
      let values: [String: YAMLNode] = try nodes.mapping(
        node, "autoFailover", allowed: ["observe", "continueAlone", "allowLoss", "failBack"])
      func flag(_ key: String) throws -> Bool {
        try values[key].map { try nodes.value($0, key, BooleanText.read) } ?? false
      }
      (failover.observes, failover.continuesAlone) = (try flag("observe"), try flag("continueAlone"))
      (failover.allowsLoss, failover.failsBack) = (try flag("allowLoss"), try flag("failBack"))
    }
    if let problem = failover.problem(of: namespace, in: topology) {
      throw nodes.fail(node, "`autoFailover` \(problem)")
    }
    return failover
  }

  private func adminFrom(_ node: YAMLNode, _ topology: Topology) throws -> String {
    let names = topology.regions.map(\.name)
    let name = try region(nodes.value(node, "adminFrom") { $0 }, node, names)
    if let other = names.first(where: { $0 != name && topology.link(name, $0) == nil }) {
      throw nodes.fail(
        node, "`adminFrom` requires a link between \(name) and every other region, but there is none to \(other)")
    }
    return name
  }

  private func links(_ node: YAMLNode, _ topology: Topology) throws -> [Topology.Link] {
    guard let list = node.sequence else { throw nodes.fail(node, "`links` must be a list") }
    var links: [Topology.Link] = []
    for item in list {
      let values = try nodes.mapping(
        item, "a link", allowed: ["between", "rtt", "jitter", "bandwidth", "replicationBandwidth"])
      let ends = try regionList(values["between"], topology.members.map(\.name), default: topology.regions.map(\.name))
      guard ends.count == 2, ends[0] != ends[1] else {
        throw nodes.fail(item, "`between` must list two different regions")
      }
      guard !links.contains(where: { Set($0.ends) == Set(ends) }) else {
        throw nodes.fail(item, "the link between \(ends[0]) and \(ends[1]) is declared twice")
      }
      var link = Topology.Link(ends: ends)
      link.roundTrip = try duration(values["rtt"], "rtt")
      link.jitter = try duration(values["jitter"], "jitter")
      if let node = values["bandwidth"] {
        link.bandwidth = try nodes.value(node, "bandwidth", RateText.readForEmulation)
      }
      if let node = values["replicationBandwidth"] {
        if let witnessName, ends.contains(witnessName) {
          throw nodes.fail(node, "no messages cross the link to a witness; remove `replicationBandwidth`")
        }
        link.replicationBandwidth = try limits(node, from: ends)
      }
      links.append(link)
    }
    return links
  }

  /// One rate for both directions, or a rate for each sending region.
  private func limits(_ node: YAMLNode, from ends: [String]) throws -> [String: Int64] {
    let key: String = "replicationBandwidth"
    let given: [String: YAMLNode]? = node.mapping == nil ? nil : try nodes.mapping(node, key, allowed: ends)
    var limits: [String: Int64] = [:]
    for end in ends {
      guard let rate = given == nil ? node : given?[end] else { continue }
      let bytes: Int64 = try nodes.value(rate, key, RateText.read)
      guard BandwidthLimit.range.contains(bytes) else { throw nodes.fail(rate, "`\(key)` must be from 1kB to 1TB") }
      limits[end] = bytes
    }
    return limits
  }

  private func namespace(_ name: String, _ node: YAMLNode, _ topology: Topology) throws -> Topology.Namespace {
    let parts = name.split(separator: "/", omittingEmptySubsequences: false)
    guard parts.count == 2, parts.allSatisfy({ !$0.isEmpty }) else {
      throw nodes.fail(node, "namespace `\(name)` must be written tenant/namespace")
    }
    guard NamespaceName.isValidPart(String(parts[1])) else {
      throw nodes.fail(node, "namespace \(name.shown) \(Self.letters)")
    }
    guard let tenant = topology.tenants.first(where: { $0.name == parts[0] }) else {
      throw nodes.fail(node, "namespace `\(name)` belongs to tenant `\(parts[0])`, which `tenants` does not declare")
    }
    let values = try nodes.mapping(
      node, "namespace \(name)",
      allowed: [
        "regions", "sendTo", "deduplication", "replicationStartAt", "retentionTime", "retentionSize", "syncPolicies",
        "replicateSubscriptions", "replicationQuorum", "relay", "replicationBacklogLimit", "autoFailover",
        "messageIds", "address", "shareCredentials", "overrides",
      ] + SettingSection.allCases.map(\.rawValue))
    var deduplication = false
    if let flag = values["deduplication"] {
      deduplication = try nodes.value(flag, "deduplication", BooleanText.read)
    }
    var start: ReplicationStartPoint?
    if let node = values["replicationStartAt"] {
      start = try nodes.value(node, "replicationStartAt") { text throws(InputError) in
        try ReplicationStartPoint(reading: text, nowMs: WallClock.nowMs())
      }
    }
    let regions = try regionList(values["regions"], topology.regions.map(\.name), default: tenant.regions)
    guard !regions.isEmpty else {
      throw nodes.fail(node, "namespace `\(name)` has no regions; list at least one, or omit `regions` to use all")
    }
    if let region = regions.first(where: { !tenant.regions.contains($0) }) {
      throw nodes.fail(
        node,
        "namespace `\(name)` lists region \(region), but its tenant \(tenant.name) does not; add the region to the "
          + "tenant")
    }
    var syncPolicies: Bool?
    if let flag = values["syncPolicies"] { syncPolicies = try nodes.value(flag, "syncPolicies", BooleanText.read) }
    var namespace = Topology.Namespace(
      name: name, regions: regions, sendTo: try values["sendTo"].map { try regionList($0, regions) },
      deduplication: deduplication, replicationStartAt: start?.startAt.rawValue,
      retention: try retention(values["retentionTime"], values["retentionSize"]), syncPolicies: syncPolicies)
    namespace.declaresDeduplication = values["deduplication"] != nil
    namespace.shareCredentials = try values["shareCredentials"].map {
      try nodes.value($0, "shareCredentials", BooleanText.read)
    }
    try readSettings(values, into: &namespace, topology)
    namespace.replicationStartTimeMs = start?.timeMs
    namespace.replicationBacklogLimit = try values["replicationBacklogLimit"].map(backlogLimit)
    if let flag = values["replicateSubscriptions"] {
      namespace.replicateSubscriptions = try nodes.value(flag, "replicateSubscriptions", BooleanText.read)
    }
    if let flag = values["relay"] {
      namespace.relay = try nodes.value(flag, "relay", BooleanText.read)
      if let relay = topology.relayTopology(of: namespace) { try checkPaths(relay, of: namespace, flag) }
    }
    if let node = values["replicationQuorum"] {
      namespace.replicationQuorum = try quorum(node, of: namespace, topology)
    }
    if let node = values["autoFailover"] { namespace.autoFailover = try autoFailover(node, of: namespace, topology) }
    if let node = values["messageIds"] { namespace.messageIDs = try messageIDs(node, of: namespace) }
    if let node = values["address"] { namespace.address = try sharedAddress(node, of: namespace) }
    if isForApply { try checkLinks(of: namespace, node, topology) }
    return namespace
  }

  private func sharedAddress(_ node: YAMLNode, of namespace: Topology.Namespace) throws -> SharedAddressChoice {
    guard let text = node.string else { throw nodes.fail(node, "`address` must be HOST:PORT or off") }
    let choice: SharedAddressChoice
    do { choice = try SharedAddressChoice(text) } catch { throw nodes.fail(node, "\(error)") }
    guard choice == .off || Set(namespace.regions).count > 1 else {
      throw nodes.fail(node, "`address` needs a namespace with at least two regions")
    }
    return choice
  }

  private func messageIDs(_ node: YAMLNode, of namespace: Topology.Namespace) throws -> MessageIDChoice? {
    let choice: MessageIDChoice? = try nodes.value(node, "messageIds") { text throws(InputError) in
      MessageIDChoice(rawValue: try WordText.read(text, of: MessageIDChoice.allCases.map(\.rawValue)))
    }
    guard choice != .shared || Set(namespace.regions).count > 1 else {
      throw nodes.fail(node, "`messageIds: shared` needs a namespace with at least two regions")
    }
    return choice
  }

  private func readSettings(
    _ values: [String: YAMLNode], into namespace: inout Topology.Namespace, _ topology: Topology
  ) throws {
    let reader: SettingsReader = SettingsReader(
      nodes: nodes, namespace: try NamespaceName(namespace.name), linkRoles: topology.members.map(\.name))
    namespace.settings = try reader.settings(values)
    namespace.sections = Set(values.keys.compactMap(SettingSection.init))
    for (region, node) in try overrides(values["overrides"], of: namespace.regions) {
      let own: [String: YAMLNode] = try nodes.mapping(
        node, "the overrides of \(region)", allowed: ["sendTo"] + SettingSection.allCases.map(\.rawValue))
      namespace.overrides[region] = Topology.Override(
        sendTo: try own["sendTo"].map { try regionList($0, namespace.regions) }, settings: try reader.settings(own),
        sections: Set(own.keys.compactMap(SettingSection.init)))
    }
  }

  /// A forgotten link must not leave a region without any replication.
  private func checkLinks(of namespace: Topology.Namespace, _ node: YAMLNode, _ topology: Topology) throws {
    for region in namespace.regions where topology.regions(of: namespace, reachedFrom: region) == [region] {
      guard let other = namespace.regions.first(where: { $0 != region && namespace.flows(from: region, to: $0) }) else {
        continue
      }
      throw nodes.fail(
        node,
        "namespace `\(namespace.name)` is in \(region) and \(other), but no link connects them; add "
          + "`- { between: [\(region), \(other)] }` to `links`")
    }
  }

  private func checkPaths(_ relay: RelayTopology, of namespace: Topology.Namespace, _ node: YAMLNode) throws {
    guard (2...RelayTopology.maximumRegions).contains(relay.links.count) else {
      throw nodes.fail(
        node,
        "`relay` needs 2 to \(RelayTopology.maximumRegions) regions, but namespace `\(namespace.name)` has \(relay.links.count)"
      )
    }
    if let (one, other) = relay.disconnectedPair {
      throw nodes.fail(
        node,
        "namespace `\(namespace.name)` has no path between \(one) and \(other); add a link, or add a region that connects them to the namespace"
      )
    }
    guard let targets = namespace.sendTo else { return }
    for source in namespace.regions {
      for target in targets
      where target != source && relay.path(from: source, to: target, through: targets.contains) == nil {
        let needed: [String] = (relay.path(from: source, to: target) { _ in true } ?? []).filter {
          !targets.contains($0)
        }
        throw nodes.fail(
          node,
          "namespace `\(namespace.name)` has no permitted path from \(source) to \(target); a relay stores the messages "
            + "that it forwards, so add \(needed.joined(separator: ", ")) to `sendTo`")
      }
    }
  }

  private func quorum(_ node: YAMLNode, of namespace: Topology.Namespace, _ topology: Topology) throws
    -> Topology.Quorum
  {
    if node.int == nil, let text = node.string, (try? BooleanText.read(text)) == false { return .off }
    var values: [String: YAMLNode] = ["regions": node]
    if node.mapping != nil { values = try nodes.mapping(node, "replicationQuorum", allowed: ["regions", "maxLag"]) }
    guard let regions = values["regions"]?.int, (2...ReplicationQuorum.maximumRegions).contains(regions) else {
      throw nodes.fail(
        node, "`replicationQuorum` must be 2 or more regions, such as 2 or { regions: 2, maxLag: 5s }, or off")
    }
    var quorum = ReplicationQuorum(regions: regions)
    if let lag = values["maxLag"] {
      let duration = try nodes.duration(lag, "maxLag")
      guard duration <= .milliseconds(ReplicationQuorum.maximumLagMs) else {
        throw nodes.fail(lag, "`maxLag` must be at most 1d")
      }
      quorum.maxLagMs = TimeAmount(duration).nanoseconds / 1_000_000
    }
    let reach: [(region: String, count: Int)] = namespace.regions.map { region in
      let reached: Set<String> = Set(topology.regions(of: namespace, reachedFrom: region))
      return (region, 1 + reached.count { $0 != region && namespace.flows(from: region, to: $0) })
    }
    // A region that only receives gets no quorum.
    let senders = reach.filter { $0.count > 1 }
    if let short = (senders.isEmpty ? reach : senders).first(where: { $0.count < regions }) {
      throw nodes.fail(
        node,
        "`replicationQuorum` needs \(regions) regions, but messages published in \(short.region) reach only \(short.count); "
          + "lower it, or add regions or links")
    }
    return .required(quorum)
  }

  private func backlogLimit(_ node: YAMLNode) throws -> Topology.BacklogLimit {
    if node.int == nil, let text = node.string, (try? BooleanText.read(text)) == false { return .off }
    let values: [String: YAMLNode] =
      node.mapping == nil
      ? [:] : try nodes.mapping(node, "replicationBacklogLimit", allowed: ["size", "age", "action"])
    guard let action = values["action"], values.count > 1 else {
      throw nodes.fail(
        node,
        "`replicationBacklogLimit` must be off, or have an action and a size or age, such as { size: 10G, action: hold }"
      )
    }
    let word: String = try nodes.value(action, "action") { text throws(InputError) in
      try WordText.read(text, of: ["hold", "drop"])
    }
    let age: Duration? = try values["age"].map {
      try nodes.duration($0, "age")
    }
    let limit: ReplicationBacklogLimit = ReplicationBacklogLimit(
      maxBytes: try values["size"].map { try nodes.value($0, "size", SizeText.read) },
      maxAgeSeconds: age?.components.seconds,
      action: word == "drop" ? .drop : .hold)
    do {
      try limit.check()
    } catch {
      throw nodes.fail(node, error.reason)
    }
    return .limited(limit)
  }

  /// What is not given is no limit, if the other one is. So is -1, as in the admin API.
  private func retention(_ time: YAMLNode?, _ size: YAMLNode?) throws -> RetentionPolicies? {
    guard time != nil || size != nil else { return nil }
    var retention = RetentionPolicies(retentionTimeInMinutes: -1, retentionSizeInMB: -1)
    if let time, time.int != -1 {
      let duration = try nodes.duration(time, "retentionTime")
      guard duration >= .seconds(60) else {
        throw nodes.fail(time, "`retentionTime` must be a minute or more, such as 1h")
      }
      retention.retentionTimeInMinutes = Int(RetentionPolicies.minutes(ofSeconds: duration.components.seconds))
      nodes.warnings.check(
        retention: time.string ?? "", of: "retentionTime", unit: "seconds",
        kept: "\(retention.retentionTimeInMinutes) minutes", example: "7d")
    }
    if let size, size.int != -1 {
      let bytes = try nodes.value(size, "retentionSize", SizeText.read)
      guard bytes >= 1 << 20 else { throw nodes.fail(size, "`retentionSize` must be 1M or more") }
      retention.retentionSizeInMB = RetentionPolicies.mebibytes(ofBytes: bytes)
      nodes.warnings.check(
        retention: size.string ?? "", of: "retentionSize", unit: "bytes", kept: "\(retention.retentionSizeInMB) MiB",
        example: "10G")
    }
    return retention
  }

  /// The regions of a list, each of which must be known; without a list all of them, or `all`.
  private func regionList(_ node: YAMLNode?, _ known: [String], default all: [String]? = nil) throws -> [String] {
    guard let node else { return all ?? known }
    if let text = node.string { return try ListText.read(text).map { try region($0, node, known) } }
    guard let list = node.sequence else { throw nodes.fail(node, "expected a list of regions, such as [us, eu]") }
    return try list.map { try region($0.string ?? "?", $0, known) }
  }

  private func region(_ name: String, _ node: YAMLNode, _ known: [String]) throws -> String {
    guard known.contains(name) || name != witnessName else {
      throw nodes.fail(node, "`\(name)` is the witness, which stores no messages; list only regions here")
    }
    guard known.contains(name) else { throw nodes.fail(node, "region `\(name)` is not declared under `regions`") }
    return name
  }

  private func port(_ node: YAMLNode?, default value: Int) throws -> Int {
    guard let node else { return value }
    guard let port = node.int, (1...65_535).contains(port) else {
      throw nodes.fail(node, "a port must be a number from 1 to 65535")
    }
    return port
  }

  private func count(_ node: YAMLNode?, _ key: String, _ range: ClosedRange<Int>) throws -> Int {
    guard let node else { return range.lowerBound }
    guard let count = node.int, range.contains(count) else {
      throw nodes.fail(node, "`\(key)` must be a number from \(range.lowerBound) to \(range.upperBound)")
    }
    return count
  }

  private func duration(_ node: YAMLNode?, _ key: String) throws -> TimeAmount {
    guard let node else { return .zero }
    let duration = try nodes.value(node, key) { text throws(InputError) in
      try DurationText.read(text, bareNumber: .milliseconds)
    }
    return TimeAmount(duration)
  }

  private static let letters = "may contain only ASCII letters, digits and -=:._"

  private func checkName(_ name: String, _ node: YAMLNode) throws {
    // A context or a running cluster can have any name that the admin API accepts.
    if isForApply, NamespaceName.isValidPart(name) { return }
    let isValid =
      !name.isEmpty && name.count <= 64
      && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
    guard isValid else {
      throw nodes.fail(node, "region name `\(name)` may contain only letters, digits, - and _, up to 64 characters")
    }
  }
}
