import MeshOperations
import Catalog
import EventLoops
import Inputs
import YAML

/// Reads topology files (YAML) into a ``Topology``.
///
/// Every key is checked: an unknown one is an error that names the line and what is allowed there.
public struct TopologyFile {
  private let file: String
  /// For a better error where the witness is listed as a region.
  private var witnessName: String?

  /// Parses the text of a file.
  ///
  /// - Parameters:
  ///   - text: the YAML.
  ///   - file: the name for messages.
  /// - Throws: ``TopologyError``.
  public static func parse(_ text: String, file: String) throws -> Topology {
    let root: YAMLNode?
    do {
      root = try YAMLReader.read(text)
    } catch {
      throw TopologyError(file, line: nil, "not valid YAML: \(error)")
    }
    guard let root else { throw TopologyError(file, line: nil, "the file is empty; it needs a `regions` section") }
    var reader: TopologyFile = TopologyFile(file: file)
    return try reader.topology(root)
  }

  private mutating func topology(_ root: YAMLNode) throws -> Topology {
    let fields = try mapping(
      root, "the file",
      allowed: ["regions", "links", "tenants", "namespaces", "authentication", "adminFrom", "witness"])
    guard let regionsNode = fields["regions"] else { throw fail(root, "there is no `regions` section") }
    var topology = Topology(regions: [], links: [], tenants: [], namespaces: [])
    if let node = fields["authentication"] {
      topology.authenticates = try value(node, "authentication", BooleanText.read)
    }

    for (index, (name, node)) in try entries(regionsNode, "regions").enumerated() {
      try checkName(name, regionsNode)
      let region = try mapping(node, "region \(name)", allowed: ["pulsar", "pulsarTls", "admin", "brokers", "bookies"])
      let base = 10_000 * (index + 1)
      topology.regions.append(
        .init(
          name: name, pulsarPort: try port(region["pulsar"], default: base + 6650),
          pulsarTLSPort: try port(region["pulsarTls"], default: base + 6651),
          adminPort: try port(region["admin"], default: base + 8080)))
      guard region["brokers"] != nil || region["bookies"] != nil else { continue }
      topology.regions[index].brokers = try count(region["brokers"], "brokers", 1...9)
      topology.regions[index].bookies = try count(region["bookies"], "bookies", 3...9)
    }
    guard !topology.regions.isEmpty else { throw fail(regionsNode, "`regions` must list at least one region") }
    topology.witness = try fields["witness"].map { try witness($0, topology) }
    witnessName = topology.witness?.name
    var ports: [Int: String] = [:]
    for region in topology.members {
      let place: YAMLNode = region.isWitness ? fields["witness"] ?? regionsNode : regionsNode
      for (_, port) in region.parts.flatMap(\.ports) {
        guard port <= 65_535 else {
          throw fail(
            place, "\(region.isWitness ? "witness" : "region") \(region.name) would need port \(port); set lower ports")
        }
        if let other = ports.updateValue(region.name, forKey: port) {
          throw fail(place, "port \(port) is used twice, by \(other) and \(region.name)")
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
      for (name, tenant) in try entries(node, "tenants") {
        let values = try mapping(tenant, "tenant \(name)", allowed: ["regions"])
        guard NamespaceName.isValidPart(name) else { throw fail(tenant, "tenant \(name.shown) \(Self.letters)") }
        let regions = try regionList(values["regions"], topology.regions.map(\.name))
        topology.tenants.append(.init(name: name, regions: regions))
      }
    }
    if let node = fields["namespaces"] {
      for (name, namespace) in try entries(node, "namespaces") {
        topology.namespaces.append(try self.namespace(name, namespace, topology))
      }
    }
    return topology
  }

  private func witness(_ node: YAMLNode, _ topology: Topology) throws -> Topology.Region {
    var values: [String: YAMLNode] = ["name": node]
    if node.mapping != nil { values = try mapping(node, "witness", allowed: ["name", "pulsar", "pulsarTls", "admin"]) }
    guard let name = values["name"]?.string, (try? BooleanText.read(name)) == nil else {
      throw fail(
        node, "`witness` must be a name, such as `witness: ap`, or a mapping such as { name: ap, admin: 38080 }")
    }
    try checkName(name, node)
    guard topology.region(name) == nil else {
      throw fail(node, "witness `\(name)` is also declared under `regions`; remove it there, or choose another name")
    }
    let base: Int = 10_000 * (topology.regions.count + 1)
    var witness: Topology.Region = Topology.Region(
      name: name, pulsarPort: try port(values["pulsar"], default: base + 6650),
      pulsarTLSPort: try port(values["pulsarTls"], default: base + 6651),
      adminPort: try port(values["admin"], default: base + 8080))
    witness.isWitness = true
    return witness
  }

  private func autoFailover(_ node: YAMLNode, of namespace: Topology.Namespace, _ topology: Topology) throws
    -> Topology.AutoFailover
  {
    var failover: Topology.AutoFailover = Topology.AutoFailover(isEnabled: true)
    if node.mapping == nil {
      failover.isEnabled = try value(node, "autoFailover", BooleanText.read)
    } else {
      let values: [String: YAMLNode] = try mapping(
        node, "autoFailover", allowed: ["observe", "continueAlone", "allowLoss", "failBack"])
      func flag(_ key: String) throws -> Bool { try values[key].map { try value($0, key, BooleanText.read) } ?? false }
      (failover.observes, failover.continuesAlone) = (try flag("observe"), try flag("continueAlone"))
      (failover.allowsLoss, failover.failsBack) = (try flag("allowLoss"), try flag("failBack"))
    }
    if let problem = failover.problem(of: namespace, in: topology) { throw fail(node, "`autoFailover` \(problem)") }
    return failover
  }

  private func adminFrom(_ node: YAMLNode, _ topology: Topology) throws -> String {
    let names = topology.regions.map(\.name)
    let name = try region(value(node, "adminFrom") { $0 }, node, names)
    if let other = names.first(where: { $0 != name && topology.link(name, $0) == nil }) {
      throw fail(
        node, "`adminFrom` requires a link between \(name) and every other region, but there is none to \(other)")
    }
    return name
  }

  private func links(_ node: YAMLNode, _ topology: Topology) throws -> [Topology.Link] {
    guard let list = node.sequence else { throw fail(node, "`links` must be a list") }
    var links: [Topology.Link] = []
    for item in list {
      let values = try mapping(item, "a link", allowed: ["between", "rtt", "jitter", "bandwidth"])
      let ends = try regionList(values["between"], topology.members.map(\.name), default: topology.regions.map(\.name))
      guard ends.count == 2, ends[0] != ends[1] else {
        throw fail(item, "`between` must list two different regions")
      }
      guard !links.contains(where: { Set($0.ends) == Set(ends) }) else {
        throw fail(item, "the link between \(ends[0]) and \(ends[1]) is declared twice")
      }
      var link = Topology.Link(ends: ends)
      link.roundTrip = try duration(values["rtt"], "rtt")
      link.jitter = try duration(values["jitter"], "jitter")
      if let node = values["bandwidth"] {
        link.bandwidth = try value(node, "bandwidth", RateText.readForEmulation)
      }
      links.append(link)
    }
    return links
  }

  private func namespace(_ name: String, _ node: YAMLNode, _ topology: Topology) throws -> Topology.Namespace {
    let parts = name.split(separator: "/", omittingEmptySubsequences: false)
    guard parts.count == 2, parts.allSatisfy({ !$0.isEmpty }) else {
      throw fail(node, "namespace `\(name)` must be written tenant/namespace")
    }
    guard NamespaceName.isValidPart(String(parts[1])) else {
      throw fail(node, "namespace \(name.shown) \(Self.letters)")
    }
    guard let tenant = topology.tenants.first(where: { $0.name == parts[0] }) else {
      throw fail(node, "namespace `\(name)` belongs to tenant `\(parts[0])`, which `tenants` does not declare")
    }
    let values = try mapping(
      node, "namespace \(name)",
      allowed: [
        "regions", "sendTo", "deduplication", "replicationStartAt", "retentionTime", "retentionSize", "syncPolicies",
        "replicateSubscriptions", "replicationQuorum", "relay", "replicationBacklogLimit", "autoFailover",
      ])
    var deduplication = false
    if let flag = values["deduplication"] {
      deduplication = try value(flag, "deduplication", BooleanText.read)
    }
    var start: ReplicationStartPoint?
    if let node = values["replicationStartAt"] {
      start = try value(node, "replicationStartAt") { text throws(InputError) in
        try ReplicationStartPoint(reading: text, nowMs: WallClock.nowMs())
      }
    }
    let regions = try regionList(values["regions"], topology.regions.map(\.name), default: tenant.regions)
    guard !regions.isEmpty else {
      throw fail(node, "namespace `\(name)` has no regions; list at least one, or omit `regions` to use all")
    }
    if let region = regions.first(where: { !tenant.regions.contains($0) }) {
      throw fail(
        node,
        "namespace `\(name)` lists region \(region), but its tenant \(tenant.name) does not; add the region to the "
          + "tenant")
    }
    var syncPolicies: Bool?
    if let flag = values["syncPolicies"] { syncPolicies = try value(flag, "syncPolicies", BooleanText.read) }
    var namespace = Topology.Namespace(
      name: name, regions: regions, sendTo: try values["sendTo"].map { try regionList($0, regions) },
      deduplication: deduplication, replicationStartAt: start?.startAt.rawValue,
      retention: try retention(values["retentionTime"], values["retentionSize"]), syncPolicies: syncPolicies)
    namespace.replicationStartTimeMs = start?.timeMs
    namespace.replicationBacklogLimit = try values["replicationBacklogLimit"].map(backlogLimit)
    if let flag = values["replicateSubscriptions"] {
      namespace.replicateSubscriptions = try value(flag, "replicateSubscriptions", BooleanText.read)
    }
    if let flag = values["relay"] {
      namespace.relay = try value(flag, "relay", BooleanText.read)
      if let relay = topology.relayTopology(of: namespace) { try checkPaths(relay, of: namespace, flag) }
    }
    if let node = values["replicationQuorum"] {
      namespace.replicationQuorum = try quorum(node, of: namespace, topology)
    }
    if let node = values["autoFailover"] { namespace.autoFailover = try autoFailover(node, of: namespace, topology) }
    return namespace
  }

  private func checkPaths(_ relay: RelayTopology, of namespace: Topology.Namespace, _ node: YAMLNode) throws {
    guard (2...RelayTopology.maximumRegions).contains(relay.links.count) else {
      throw fail(
        node,
        "`relay` needs 2 to \(RelayTopology.maximumRegions) regions, but namespace `\(namespace.name)` has \(relay.links.count)"
      )
    }
    if let (one, other) = relay.disconnectedPair {
      throw fail(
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
        throw fail(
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
    if node.mapping != nil { values = try mapping(node, "replicationQuorum", allowed: ["regions", "maxLag"]) }
    guard let regions = values["regions"]?.int, (2...ReplicationQuorum.maximumRegions).contains(regions) else {
      throw fail(node, "`replicationQuorum` must be 2 or more regions, such as 2 or { regions: 2, maxLag: 5s }, or off")
    }
    var quorum = ReplicationQuorum(regions: regions)
    if let lag = values["maxLag"] {
      let duration = try value(lag, "maxLag") { text throws(InputError) in try DurationText.read(text) }
      guard duration <= .milliseconds(ReplicationQuorum.maximumLagMs) else {
        throw fail(lag, "`maxLag` must be at most 1d")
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
      throw fail(
        node,
        "`replicationQuorum` needs \(regions) regions, but messages published in \(short.region) reach only \(short.count); "
          + "lower it, or add regions or links")
    }
    return .required(quorum)
  }

  private func backlogLimit(_ node: YAMLNode) throws -> Topology.BacklogLimit {
    if node.int == nil, let text = node.string, (try? BooleanText.read(text)) == false { return .off }
    let values: [String: YAMLNode] =
      node.mapping == nil ? [:] : try mapping(node, "replicationBacklogLimit", allowed: ["size", "age", "action"])
    guard let action = values["action"], values.count > 1 else {
      throw fail(
        node,
        "`replicationBacklogLimit` must be off, or have an action and a size or age, such as { size: 10G, action: hold }"
      )
    }
    let word: String = try value(action, "action") { text throws(InputError) in
      try WordText.read(text, of: ["hold", "drop"])
    }
    let age: Duration? = try values["age"].map {
      try value($0, "age") { text throws(InputError) in try DurationText.read(text) }
    }
    let limit: ReplicationBacklogLimit = ReplicationBacklogLimit(
      maxBytes: try values["size"].map { try value($0, "size", SizeText.read) }, maxAgeSeconds: age?.components.seconds,
      action: word == "drop" ? .drop : .hold)
    do {
      try limit.check()
    } catch {
      throw fail(node, error.reason)
    }
    return .limited(limit)
  }

  /// What is not given is no limit, if the other one is.
  private func retention(_ time: YAMLNode?, _ size: YAMLNode?) throws -> RetentionPolicies? {
    guard time != nil || size != nil else { return nil }
    var retention = RetentionPolicies(retentionTimeInMinutes: -1, retentionSizeInMB: -1)
    if let time {
      let duration = try value(time, "retentionTime") { text throws(InputError) in try DurationText.read(text) }
      guard duration >= .seconds(60) else { throw fail(time, "`retentionTime` must be a minute or more, such as 1h") }
      retention.retentionTimeInMinutes = Int(RetentionPolicies.minutes(ofSeconds: duration.components.seconds))
    }
    if let size {
      let bytes = try value(size, "retentionSize", SizeText.read)
      guard bytes >= 1 << 20 else { throw fail(size, "`retentionSize` must be 1M or more") }
      retention.retentionSizeInMB = RetentionPolicies.mebibytes(ofBytes: bytes)
    }
    return retention
  }

  private func entries(_ node: YAMLNode, _ what: String) throws -> [(String, YAMLNode)] {
    guard let mapping = node.mapping else { throw fail(node, "`\(what)` must be a mapping of names") }
    return try mapping.map { key, value in
      guard let name = key.string else { throw fail(key, "a name in `\(what)` must be a string") }
      return (name, value)
    }
  }

  private func mapping(_ node: YAMLNode, _ what: String, allowed: [String]) throws -> [String: YAMLNode] {
    if node.isNull || node.string == "" { return [:] }
    guard node.mapping != nil else { throw fail(node, "\(what) must be a mapping of keys to values") }
    var values: [String: YAMLNode] = [:]
    for (key, value) in try entries(node, what) {
      guard allowed.contains(key) else {
        throw fail(value, "unknown key `\(key)` in \(what); expected one of \(allowed.joined(separator: ", "))")
      }
      // The default of these is the least restrictive choice, which an unset template variable must not select.
      if value.isNull,
        [
          "authentication", "sendTo", "replicationQuorum", "replicationBacklogLimit", "size", "age", "autoFailover",
          "observe", "witness",
        ].contains(key)
          || key == "regions" && !allowed.contains("links")
      {
        throw fail(value, "`\(key)` in \(what) has no value; give it one, or remove the key to use the default")
      }
      if !value.isNull { values[key] = value }
    }
    return values
  }

  /// The regions of a list, each of which must be known; without a list all of them, or `all`.
  private func regionList(_ node: YAMLNode?, _ known: [String], default all: [String]? = nil) throws -> [String] {
    guard let node else { return all ?? known }
    if let text = node.string { return try ListText.read(text).map { try region($0, node, known) } }
    guard let list = node.sequence else { throw fail(node, "expected a list of regions, such as [us, eu]") }
    return try list.map { try region($0.string ?? "?", $0, known) }
  }

  private func region(_ name: String, _ node: YAMLNode, _ known: [String]) throws -> String {
    guard known.contains(name) || name != witnessName else {
      throw fail(node, "`\(name)` is the witness, which stores no messages; list only regions here")
    }
    guard known.contains(name) else { throw fail(node, "region `\(name)` is not declared under `regions`") }
    return name
  }

  private func port(_ node: YAMLNode?, default value: Int) throws -> Int {
    guard let node else { return value }
    guard let port = node.int, (1...65_535).contains(port) else {
      throw fail(node, "a port must be a number from 1 to 65535")
    }
    return port
  }

  private func count(_ node: YAMLNode?, _ key: String, _ range: ClosedRange<Int>) throws -> Int {
    guard let node else { return range.lowerBound }
    guard let count = node.int, range.contains(count) else {
      throw fail(node, "`\(key)` must be a number from \(range.lowerBound) to \(range.upperBound)")
    }
    return count
  }

  private func duration(_ node: YAMLNode?, _ key: String) throws -> TimeAmount {
    guard let node else { return .zero }
    let duration = try value(node, key) { text throws(InputError) in
      try DurationText.read(text, bareNumber: .milliseconds)
    }
    return TimeAmount(duration)
  }

  private func value<Value>(
    _ node: YAMLNode, _ key: String, _ read: (String) throws(InputError) -> Value
  ) throws -> Value {
    guard let text = node.string else { throw fail(node, "`\(key)` must be a single value") }
    do throws(InputError) {
      return try InputError.naming(key, text, read)
    } catch {
      throw fail(node, "\(error)")
    }
  }

  private static let letters = "may contain only ASCII letters, digits and -=:._"

  private func checkName(_ name: String, _ node: YAMLNode) throws {
    let isValid =
      !name.isEmpty && name.count <= 64
      && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
    guard isValid else {
      throw fail(node, "region name `\(name)` may contain only letters, digits, - and _, up to 64 characters")
    }
  }

  private func fail(_ node: YAMLNode, _ problem: String) -> TopologyError {
    TopologyError(file, line: node.line, problem)
  }
}
