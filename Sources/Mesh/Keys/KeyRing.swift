import Credentials
import Inputs
import JSONCoding
import MeshOperations
import Transport

/// The contents of a Kubernetes Secret, or of related files, by name.
package typealias SecretValues = [String: [UInt8]]

extension SecretValues {
  package subscript(text key: String) -> String? {
    get { self[key].map { String(decoding: $0, as: UTF8.self) } }
    set { self[key] = newValue.map { Array($0.utf8) } }
  }
}

/// A region's CAs and token keys in all their generations, wherever they are stored.
package struct KeyRing {
  /// The start of a value's name. The issuing generation has none, so `tokens create` and earlier releases find it.
  enum Slot: String, CaseIterable {
    case issuing = ""
    case next = "next-"
    case previous = "previous-"
    /// The public parts of all generations that are no longer trusted, to tell them from an operator's own.
    case retired = "retired-"
  }

  static let stateName: String = "rotation.json"
  static let days: Int = 3650
  static let internalName: String = "Meridian inside"

  package private(set) var values: SecretValues
  let region: String
  /// Where the values are stored, for errors.
  let title: String
  private var rotations: [String: KeyRotation]

  package init(_ values: SecretValues, title: String, region: String) throws {
    (self.values, self.title, self.region) = (values, title, region)
    if let owner = values[text: "region"], owner != region {
      throw MeshError("\(title) belongs to region \(owner.shown), not \(region.shown); a region cannot be renamed")
    }
    guard let stored = try? JSON.decode([String: KeyRotation].self, from: values[Self.stateName] ?? Array("{}".utf8))
    else { throw MeshError("\(Self.stateName) in \(title) is damaged; restore it from a backup") }
    rotations = stored
  }

  /// Creates all keys.
  /// - Parameter generations: the number to start with, if it is not 1.
  package init(creatingFor region: String, title: String, generations: [RegionKey: Int] = [:]) throws {
    try self.init(["region": Array(region.utf8)], title: title, region: region)
    for key in RegionKey.allCases {
      try put(make(key, generation: generations[key] ?? 1), of: key, in: .issuing)
      try record(KeyRotation(generation: generations[key] ?? 1), of: key)
    }
  }

  package subscript(key: RegionKey) -> KeyRotation { rotations[key.rawValue] ?? KeyRotation() }

  package var isSettled: Bool { rotations.values.allSatisfy(\.isSettled) }
  /// etcd reloads its certificate, but not its trust file.
  package var needsEtcdRestart: Bool { self[.internalCA].changesTrust }

  package func summary(of keys: [RegionKey] = RegionKey.allCases) -> [String] {
    keys.map { "\($0.rawValue): \(self[$0].summary)" }
  }

  package mutating func request(_ request: KeyRotation.Request, of key: RegionKey) throws {
    try change(key) { try $0.request(request, of: key) }
  }

  /// Call it when every process uses what was issued from `delivered`. It starts the next step of each key that
  /// has not changed since.
  package mutating func confirm(_ delivered: KeyRing) throws {
    for key in RegionKey.allCases where self[key] == delivered[key] { try change(key) { $0.confirm() } }
  }

  // MARK: Reading

  func bytes(_ name: String) throws -> [UInt8] {
    guard let bytes = values[name], !bytes.isEmpty else {
      throw MeshError("\(title) has no \(name); restore it from a backup")
    }
    return bytes
  }

  func text(_ name: String) throws -> String { String(decoding: try bytes(name), as: UTF8.self) }

  /// A public value of each trusted generation as PEM, starting with the issuing one.
  func trusted(_ name: String) throws -> [String] {
    try ([bytes(name)] + [Slot.next, .previous].compactMap { values[$0.rawValue + name] }).map(Self.pem)
  }

  func retired(_ name: String) -> String { values[text: Slot.retired.rawValue + name] ?? "" }

  /// Token keys are stored as DER, of which a file can contain only one.
  private static func pem(_ bytes: [UInt8]) throws -> String {
    let wrapped: String = "-----BEGIN PUBLIC KEY-----\n\(Base64.encode(bytes))\n-----END PUBLIC KEY-----\n"
    return try PEMText.blocks(in: PEMText.hasMarker(bytes) ? bytes : Array(wrapped.utf8)).map(\.text).joined()
  }

  // MARK: Rotating

  /// Moves each generation to its slot in the new stage. A generation is created when it first appears.
  private mutating func change(_ key: RegionKey, _ body: (inout KeyRotation) throws -> Void) throws {
    var rotation: KeyRotation = self[key]
    try body(&rotation)
    let (before, after): ([Int: Slot], [Int: Slot]) = (Self.slots(self[key].stage), Self.slots(rotation.stage))
    var generations: [Int: SecretValues] = [:]
    for (number, slot) in before {
      for name in key.verifyingNames {
        let verifier: String = try Self.pem(bytes(slot.rawValue + name))
        if after[number] == nil { values[text: Slot.retired.rawValue + name] = retired(name) + verifier }
      }
      for name in key.names {
        generations[number, default: [:]][name] = values.removeValue(forKey: slot.rawValue + name)
      }
    }
    for (number, slot) in after { try put(generations[number] ?? make(key, generation: number), of: key, in: slot) }
    try record(rotation, of: key)
  }

  private static func slots(_ stage: KeyRotation.Stage) -> [Int: Slot] {
    var slots: [Int: Slot] = [:]
    if let other = stage.other { slots[other] = other > stage.issuing ? .next : .previous }
    slots[stage.issuing] = .issuing
    return slots
  }

  private mutating func put(_ generation: SecretValues, of key: RegionKey, in slot: Slot) {
    for name in key.names { values[slot.rawValue + name] = generation[name] }
  }

  private mutating func record(_ rotation: KeyRotation, of key: RegionKey) throws {
    guard rotation != self[key] else { return }
    rotations[key.rawValue] = rotation
    values[Self.stateName] = try JSON.encode(rotations)
  }

  private func make(_ key: RegionKey, generation: Int) throws -> SecretValues {
    // Some TLS libraries try only the first root of a name.
    let suffix: String = generation == 1 ? "" : " (\(generation))"
    var made: SecretValues = [:]
    func keep(_ authority: CertificateAuthority, as name: String, listedIn list: String) throws {
      (made[text: name + ".crt"], made[text: name + ".key"]) = (authority.certificatePEM, authority.privateKeyPEM)
      made[list, default: []] += try authority.emptyRevocations().utf8
    }
    switch key {
    case .tokenKey:
      for name in ["tokens", "inside-tokens"] { made.merge(try Self.makeTokenKey(name)) { $1 } }
    case .ca:
      let root = try CertificateAuthority(commonName: "Meridian CA \(region)\(suffix)", days: Self.days)
      try keep(root, as: "ca", listedIn: "ca.crl")
      try keep(root.intermediate(for: region, days: Self.days), as: "region-ca", listedIn: "ca.crl")
    case .internalCA:
      let root = try CertificateAuthority(commonName: Self.internalName + suffix, days: Self.days)
      try keep(root, as: "inside-ca", listedIn: "inside-ca.crl")
    }
    return made
  }

  static func makeTokenKey(_ name: String) throws -> SecretValues {
    let pair: (signing: [UInt8], verifying: [UInt8]) = try TokenKey.make(.es256)
    return [name + ".private": pair.signing, name + ".public": pair.verifying]
  }
}
