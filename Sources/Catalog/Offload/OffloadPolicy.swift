import Bytes
import Inputs
import JSONCoding

/// The offload settings that apply to a topic. Each field is the topic's, else the namespace's, else the broker's.
package struct OffloadPolicy: Sendable {
  /// An access key that a policy brings. For Azure, the account's name and key.
  package struct Key: Codable, Hashable, Sendable {
    package let id: String
    package let secret: String
  }

  /// Where ledgers go.
  package struct Target: Hashable, Sendable {
    package let place: OffloadPlace
    /// Nil uses the broker's credentials.
    package let key: Key?
    /// Whether it is a directory, or an endpoint for the broker's credentials, that the broker's configuration lacks.
    package let needsSuperuser: Bool
  }

  /// Who receives the signed requests. A signature can be replayed, so a key is used only with the server it was set for.
  package struct Server: Hashable, Sendable {
    let driver: OffloadDriver?
    let endpoint: String?
  }

  /// When ledgers go. Nil means never.
  package struct Schedule: Hashable, Sendable {
    package let thresholdBytes: Int64?
    package let thresholdMs: Int64?
    package let deletionLagMs: Int64?
    package let prefersBookies: Bool
  }

  package static let defaultDeletionLagMs: Int64 = 4 * 3_600_000

  /// The most specific first. The last one is the broker's.
  private let levels: [OffloadFields]

  package init(topic: OffloadFields = .init(), namespace: OffloadFields = .init(), broker: OffloadFields) {
    levels = [topic, namespace, broker]
  }

  package init(topic: TopicPolicies?, namespace: NamespacePolicies?, broker: OffloadFields) {
    self.init(
      topic: OffloadFields(topic?.offloadPolicies), namespace: namespace.map { OffloadFields($0) } ?? OffloadFields(),
      broker: broker)
  }

  private init(levels: [OffloadFields]) { self.levels = levels }

  package var server: Server {
    // Without a valid driver, no request is sent.
    guard let kind = try? driver() else { return Server(driver: nil, endpoint: nil) }
    let endpoint: String? = value(kind.keys("ServiceEndpoint"), kind)
    return Server(driver: kind, endpoint: endpoint.map { (try? OffloadPlace.checked(endpoint: $0)) ?? $0 })
  }

  /// Whether the topic has no key because its namespace's is for another server. Its ledgers may have been offloaded with it.
  package var omitsNamespaceKey: Bool {
    guard let kind = server.driver, kind != .filesystem, levels(for: kind).count > 1 else { return false }
    guard levels[0][OffloadFields.keySecret] == nil, levels[1][OffloadFields.keySecret] != nil else { return false }
    return OffloadPolicy(namespace: levels[1], broker: levels[2]).server != server
  }

  /// Whether the topic's own key would go to another server, other than the broker's, if the namespace had these settings.
  package func redirectsKey(under namespace: OffloadFields) -> Bool {
    let next: Server = OffloadPolicy(topic: levels[0], namespace: namespace, broker: levels[2]).server
    return levels[0][OffloadFields.keySecret] != nil && next.driver != nil && next != server
      && next != OffloadPolicy(broker: levels[2]).server
  }

  /// The most specific stored policy, with the values that it inherits. It contains secrets. Nil if nothing is set.
  package func completing(_ stored: JSONValue?) -> JSONValue? {
    guard stored != nil || isRequested || !levels[1].isEmpty else { return nil }
    guard case .object(var fields) = stored ?? JSONValue.object([:]) else { return stored }
    let own: OffloadFields = OffloadFields(stored)
    func inherit(_ keys: [String], _ text: String?) {
      guard let text, keys.allSatisfy({ own[$0] == nil }) else { return }
      fields[keys[0]] = JSONValue.string(text)
    }
    for name in OffloadFields.numbers where own[name] == nil {
      if let number = self[name].flatMap({ Int64($0) }) { fields[name] = JSONValue.integer(number) }
    }
    for name in [OffloadFields.driver, OffloadFields.readPriority] { inherit([name], self[name]) }
    guard let kind = server.driver else { return .object(fields) }
    guard kind != .filesystem else {
      inherit([OffloadFields.directory], value([OffloadFields.directory], kind))
      return .object(fields)
    }
    for name in ["Bucket", "Region", "ServiceEndpoint"] { inherit(kind.keys(name), value(kind.keys(name), kind)) }
    // Half a key is not used.
    let used: Key? = try? key(kind)
    inherit([OffloadFields.keyID], used?.id)
    inherit([OffloadFields.keySecret], used?.secret)
    return .object(fields)
  }

  /// Whether it asks for offloading at all: it has a driver or a threshold.
  package var isRequested: Bool {
    self[OffloadFields.driver] != nil
      || [OffloadFields.thresholdBytes, OffloadFields.thresholdSeconds].contains { self[$0]?.hasPrefix("-") == false }
  }

  /// Throws if a value is invalid.
  package func schedule() throws(InputError) -> Schedule {
    var prefersBookies: Bool = false
    if let priority = self[OffloadFields.readPriority] {
      prefersBookies = try InputError.naming(OffloadFields.readPriority, priority) { text throws(InputError) in
        try WordText.read(text, of: OffloadFields.readPriorities) == "bookkeeper-first"
      }
    }
    return Schedule(
      thresholdBytes: try limit(OffloadFields.thresholdBytes),
      thresholdMs: try limit(OffloadFields.thresholdSeconds).map { min($0, .max / 1000) * 1000 },
      deletionLagMs: try limit(OffloadFields.deletionLagMs, default: Self.defaultDeletionLagMs),
      prefersBookies: prefersBookies)
  }

  /// Throws if the policy is incomplete or invalid.
  package func target() throws(InputError) -> Target {
    _ = try schedule()
    let driver: OffloadDriver = try driver()
    let own: OffloadPolicy = OffloadPolicy(broker: levels[levels.count - 1])
    // The broker need not have a driver.
    let isBrokersDriver: Bool = (try? own.driver()) == driver
    guard driver != .filesystem else {
      let place: OffloadPlace = try OffloadPlace(fileSystemURI: required([OffloadFields.directory], driver))
      let brokers: OffloadPlace? = own[OffloadFields.directory].flatMap { try? OffloadPlace(fileSystemURI: $0) }
      return Target(place: place, key: nil, needsSuperuser: place != brokers)
    }
    let bucket: String = try required(driver.keys("Bucket"), driver)
    let place: OffloadPlace = try OffloadPlace(
      driver, bucket: bucket, region: value(driver.keys("Region"), driver),
      endpoint: value(driver.keys("ServiceEndpoint"), driver))
    if let key = try key(driver) { return Target(place: place, key: key, needsSuperuser: false) }
    if let role = value([OffloadFields.role], driver), role != own[OffloadFields.role] {
      throw InputError("\(OffloadFields.role) is supported only in the broker's configuration")
    }
    let endpoint: String? = own.value(driver.keys("ServiceEndpoint"), driver)
    // An invalid endpoint matches none.
    let brokers: OffloadPlace? = try? OffloadPlace(driver, bucket: bucket, region: place.region, endpoint: endpoint)
    return Target(place: place, key: nil, needsSuperuser: !isBrokersDriver || place != brokers)
  }

  private subscript(key: String) -> String? { levels.lazy.compactMap { $0[key] }.first }

  private func driver() throws(InputError) -> OffloadDriver {
    guard let name = self[OffloadFields.driver] else { throw InputError("\(OffloadFields.driver) is not set") }
    return try InputError.naming(OffloadFields.driver, name) { text throws(InputError) in
      try OffloadDriver(reading: text)
    }
  }

  /// A level that is written for another driver describes another store, and passes nothing on.
  private func levels(for driver: OffloadDriver) -> ArraySlice<OffloadFields> {
    levels.prefix { level in level[OffloadFields.driver].map { (try? OffloadDriver(reading: $0)) == driver } ?? true }
  }

  private func value(_ keys: [String], _ driver: OffloadDriver) -> String? {
    levels(for: driver).flatMap { level in keys.compactMap { level[$0] } }.first
  }

  private func required(_ keys: [String], _ driver: OffloadDriver) throws(InputError) -> String {
    guard let text = value(keys, driver) else { throw InputError("driver \(driver.rawValue) needs \(keys[0])") }
    return text
  }

  private func key(_ driver: OffloadDriver) throws(InputError) -> Key? {
    for (index, level) in levels(for: driver).prefix(levels.count - 1).enumerated() {
      guard OffloadPolicy(levels: Array(levels.dropFirst(index))).server == server else { return nil }
      switch (level[OffloadFields.keyID], level[OffloadFields.keySecret]) {
      case (nil, nil): continue
      case (let id?, let secret?) where secret != "***": return Key(id: id, secret: secret)
      default: throw InputError("\(OffloadFields.keyID) and \(OffloadFields.keySecret) must be set together")
      }
    }
    return nil
  }

  /// A negative number means never.
  private func limit(_ key: String, default standard: Int64? = nil) throws(InputError) -> Int64? {
    guard let text = self[key] else { return standard }
    guard let number = Int64(text) else { throw InputError("invalid \(key) \(text.shown): expected an integer") }
    return number < 0 ? nil : number
  }
}
