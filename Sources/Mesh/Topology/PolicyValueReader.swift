import Bytes
import Catalog
import Inputs
import JSONCoding
import MeshOperations
import YAML

/// Turns a policy's YAML into the JSON of the admin API. A number without a unit has the unit that it has there.
struct PolicyValueReader {
  private enum Unit {
    case count, bytes, mebibytes, bytesPerSecond, milliseconds, seconds, minutes, instant

    init(_ flags: PolicyVerb.Flags?, key: String) {
      switch flags {
      case .timeToLive, .offloadAge: self = .seconds
      case .minutes: self = .minutes
      case .offloadLag, .lagTarget: self = .milliseconds
      case .compactionThreshold, .offloadSize, .messageSize: self = .bytes
      case .replicationStartTime: self = .instant
      default: self.init(field: key)
      }
    }

    /// The admin API's fields have their units in their names.
    init(field: String) {
      let endings: [(endings: [String], unit: Unit)] = [
        (["bytesPerSecond"], .bytesPerSecond), (["Byte", "Bytes", "limitSize"], .bytes), (["InMB"], .mebibytes),
        (["Ms", "Millis", "tickTime"], .milliseconds), (["Second", "Seconds", "Interval", "limitTime"], .seconds),
        (["Minutes"], .minutes),
      ]
      self = endings.first { $0.endings.contains(where: field.hasSuffix) }?.unit ?? .count
    }

    func read(_ text: String) throws(InputError) -> Int64 {
      if let number = Int64(text.trimmed.filter { $0 != "_" }) { return number }
      switch self {
      case .count: throw InputError("\(text.shown) is not a whole number", write: "digits only, such as 1000")
      case .bytes: return try SizeText.read(text)
      case .mebibytes: return RetentionPolicies.mebibytes(ofBytes: try SizeText.read(text))
      case .bytesPerSecond: return try RateText.read(text)
      case .milliseconds:
        let (seconds, attoseconds): (Int64, Int64) = try DurationText.read(text).components
        guard seconds < Int64.max / 2000 else { throw InputError("\(text.shown) is too long") }
        return seconds * 1000 + attoseconds / 1_000_000_000_000_000
      case .seconds: return try DurationText.wholeSeconds(text)
      case .minutes: return RetentionPolicies.minutes(ofSeconds: try DurationText.wholeSeconds(text))
      case .instant: return try TimeText.read(text)
      }
    }
  }

  let nodes: TopologyNodes

  func value(_ node: YAMLNode, of policy: DeclaredPolicy) throws -> JSONValue {
    let key: String = policy.key
    // No duration stands for "no target", and --prune does not remove it.
    if key == "lagTarget", node.int == nil, let text = node.string, (try? BooleanText.read(text)) == false {
      return JSONValue.null
    }
    switch policy.valueType {
    case is Bool.Type: return .bool(try nodes.value(node, key, BooleanText.read))
    case is Int.Type, is Int64.Type:
      return try nodes.value(node, key) { text throws(InputError) in
        try number(text, Unit(policy.facts.verb?.flags, key: key), of: key)
      }
    case is String.Type, is any PolicyWord.Type: return .string(try nodes.value(node, key) { $0 })
    case is [String].Type: return .array(try nodes.words(node, key).map(JSONValue.string))
    case is BackupPolicy.Type, is NamespaceProtection.Type:
      return try SafeguardReader(nodes: nodes).value(node, of: key)
    case is JSONValue.Type: return try offloadPolicy(node, key)
    case is BandwidthLimit.Type where node.mapping == nil:
      return .object(["bytesPerSecond": .integer(try nodes.value(node, key, RateText.read))])
    case is NameMap<DispatchRate>.Type: return try subscriptionRates(node, key)
    case is BookieAffinityGroup.Type, is EntryFilters.Type: return try fields(node, of: key, areText: true)
    default: return try fields(node, of: key)
    }
  }

  /// - Parameter areText: whether the fields are names, which may look like numbers.
  func fields(_ node: YAMLNode, of key: String, areText: Bool = false) throws -> JSONValue {
    guard node.mapping != nil else {
      throw nodes.fail(node, "`\(key)` must be a mapping of fields, as `meridian mesh export` writes it")
    }
    var fields: NameMap<JSONValue> = [:]
    for (name, node) in try nodes.entries(node, key) {
      guard !node.isNull else {
        throw nodes.fail(node, "`\(name)` in `\(key)` has no value; give it one, or remove it")
      }
      let unit: Unit = Unit(field: name)
      fields[name] = try nodes.value(node, name) { text throws(InputError) in
        guard unit == .count else { return try number(text, unit, of: name) }
        return areText ? .string(text) : try Self.scalar(text)
      }
    }
    return .object(fields)
  }

  /// A number in the unit of a field of the admin API.
  func number(_ node: YAMLNode, named name: String, as field: String) throws -> JSONValue {
    try nodes.value(node, name) { text throws(InputError) in try number(text, Unit(field: field), of: name) }
  }

  private func number(_ text: String, _ unit: Unit, of key: String) throws(InputError) -> JSONValue {
    if [.milliseconds, .seconds, .minutes].contains(unit) { nodes.warnings.check(duration: text, of: key) }
    return .integer(try unit.read(text))
  }

  private func subscriptionRates(_ node: YAMLNode, _ key: String) throws -> JSONValue {
    var rates: NameMap<JSONValue> = [:]
    for (name, node) in try nodes.entries(node, key) {
      // The route of an empty name would set the rate of the whole topic.
      guard !name.isEmpty else { throw nodes.fail(node, "a subscription in `\(key)` needs a name") }
      let given: JSONValue = try fields(node, of: name)
      do { rates[name] = try DeclaredPolicy.json(DeclaredPolicy.decode(DispatchRate.self, given)) } catch {
        throw nodes.fail(node, "\(key): \(error)")
      }
    }
    guard !rates.isEmpty else { throw nodes.fail(node, "`\(key)` must list a subscription") }
    return .object(rates)
  }

  private static func scalar(_ text: String) throws(InputError) -> JSONValue {
    if let number = try? Unit.count.read(text) { return .integer(number) }
    if let number = Double(text), number.isFinite { return .number(number) }
    return (try? BooleanText.read(text)).map(JSONValue.bool) ?? .string(text)
  }

  private func offloadPolicy(_ node: YAMLNode, _ key: String) throws -> JSONValue {
    for (name, field) in try nodes.entries(node, key)
    where OffloadDeclaration.isCredential(name, .string(field.string ?? "")) {
      throw nodes.fail(
        field,
        "`\(name)` is a credential, which does not belong in this file; remove it, and set it in each region with "
          + "`meridian namespaces set-offload-policies`")
    }
    return OffloadDeclaration.declared(try fields(node, of: key, areText: true))
  }
}
