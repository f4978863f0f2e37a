import Inputs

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
    for level in levels(for: driver).prefix(levels.count - 1) {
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
