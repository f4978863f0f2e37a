import Bytes
import Inputs
import MeshOperations
import YAML

/// Reads the mappings and values of a topology file, with errors that give the line, the key and the remedy.
struct TopologyNodes {
  /// Aliases let a small file ask for an exponential number of merges.
  private static let maximumMerges: Int = 100
  /// The default of these is the least restrictive choice, which an unset template variable must not select.
  private static let keysWithoutBlank: Set<String> = [
    "authentication", "sendTo", "replicationQuorum", "replicationBacklogLimit", "size", "age", "autoFailover",
    "observe", "witness", "context", "replicationBandwidth", "enforcedResidencyDeny", "subscriptionGrants",
    "topicGrants", "topicPolicies", "globalTopicPolicies", "messageIds", "address",
  ]

  let file: String
  let warnings: UnitWarnings = UnitWarnings()

  /// The names of a mapping with their values. An error about a value gives the line of its name.
  func entries(_ node: YAMLNode, _ what: String) throws -> [(String, YAMLNode)] {
    var merges: Int = 0
    return try entries(node, what, &merges)
  }

  /// - Parameter needsValues: whether a key without a value is an error.
  func mapping(_ node: YAMLNode, _ what: String, allowed: [String], needsValues: Bool = false) throws
    -> [String: YAMLNode]
  {
    if node.isNull || node.string == "" { return [:] }
    guard node.mapping != nil else { throw fail(node, "\(what) must be a mapping of keys to values") }
    let isRoot: Bool = allowed.contains("links")
    var values: [String: YAMLNode] = [:]
    // As in Compose files, `x-` keys hold anchors.
    for (key, value) in try entries(node, what) where !isRoot || !key.hasPrefix("x-") {
      guard allowed.contains(key) else { throw fail(value, Self.unknown(key, in: what, allowed)) }
      if value.isNull, needsValues || Self.keysWithoutBlank.contains(key) || key == "regions" && !isRoot {
        throw fail(value, "`\(key)` in \(what) has no value; give it one, or remove the key to use the default")
      }
      if !value.isNull { values[key] = value }
    }
    return values
  }

  func value<Value>(_ node: YAMLNode, _ key: String, _ read: (String) throws(InputError) -> Value) throws -> Value {
    guard let text = node.string else { throw fail(node, "`\(key)` must be a single value") }
    do throws(InputError) {
      return try InputError.naming(key, text, read)
    } catch {
      throw fail(node, "\(error)")
    }
  }

  func duration(_ node: YAMLNode, _ key: String) throws -> Duration {
    try value(node, key) { text throws(InputError) in
      warnings.check(duration: text, of: key)
      return try DurationText.read(text)
    }
  }

  /// A list, or one text with commas. Sorted, and without repetitions.
  func words(_ node: YAMLNode, _ key: String) throws -> [String] {
    if let text = node.string, !node.isNull { return ListText.read(text).distinctNames }
    guard let items = node.sequence, items.allSatisfy({ $0.string?.isEmpty == false && !$0.isNull }) else {
      throw fail(node, "`\(key)` must be a list of words, such as [one, two]")
    }
    return items.compactMap(\.string).distinctNames
  }

  func fail(_ node: YAMLNode, _ problem: String) -> TopologyError { TopologyError(file, line: node.line, problem) }

  private func entries(_ node: YAMLNode, _ what: String, _ merges: inout Int) throws -> [(String, YAMLNode)] {
    guard let mapping = node.mapping else { throw fail(node, "`\(what)` must be a mapping of names") }
    var (own, merged): ([(String, YAMLNode)], [(String, YAMLNode)]) = ([], [])
    for (key, var value) in mapping {
      guard let name = key.string else { throw fail(key, "a name in `\(what)` must be a string") }
      value.line = key.line
      guard name == "<<", key.isPlain else {
        own.append((name, value))
        continue
      }
      for source in value.sequence ?? [value] {
        merges += 1
        guard merges <= Self.maximumMerges else { throw fail(key, "`<<` merges too many mappings; write them out") }
        merged += try entries(source, "<<", &merges)
      }
    }
    var seen: Set<Name> = Set(own.map { Name($0.0) })
    return merged.filter { seen.insert(Name($0.0)).inserted } + own
  }

  private static func unknown(_ key: String, in what: String, _ allowed: [String]) -> String {
    if (try? WordText.read(key, of: ["active", "activeRegion", "primary", "home"])) != nil {
      return "`\(key)` in \(what): the active region is not in the file, so that applying it cannot undo a failover; "
        + "remove the key, and use `meridian failover run`"
    }
    func meant(among keys: [String]) -> String? {
      (try? WordText.read(key, of: keys)) ?? Spelling.word(like: key, in: keys)
    }
    let head: String = "unknown key \(key.shown) in \(what)"
    if allowed.contains("policies"), (try? WordText.read(key, of: allowed)) == nil,
      let policy = try? WordText.read(key, of: SettingsReader.policyKeys)
    {
      return "\(head); write `\(policy)` under `policies`"
    }
    let hint: String = meant(among: allowed).map { " (did you mean `\($0)`?)" } ?? ""
    // All policies would fill the screen.
    let expected: String =
      allowed == SettingsReader.policyKeys || allowed == SettingsReader.topicPolicyKeys
      ? "`meridian mesh apply --help` lists the policies" : "expected one of \(allowed.joined(separator: ", "))"
    return "\(head)\(hint); \(expected)"
  }
}
