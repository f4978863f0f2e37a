import Bytes
import Catalog
import Inputs
import JSONCoding
import MeshOperations
import YAML

/// Reads `protection` and `backup`. A field has the name of the command's option, or that of the admin API, as in an export.
struct SafeguardReader {
  private static let textFields: [String] = [
    "to", "keyFile", "endpoint", "bucketRegion", "credentialsFile", "location",
  ]

  let nodes: TopologyNodes

  /// The JSON of the admin API; `null` for `off`.
  func value(_ node: YAMLNode, of key: String) throws -> JSONValue {
    if node.int == nil, let text = node.string, (try? BooleanText.read(text)) == false { return .null }
    let isBackup: Bool = key == NamespaceSetting.backup
    guard node.mapping != nil, let fields = try isBackup ? backup(node) : protection(node) else {
      let least: String = isBackup ? "to: URL, keyFile: PATH" : "keep: 24h"
      throw nodes.fail(node, "`\(key)` must be `off`, or a mapping with at least { \(least) }")
    }
    return .object(fields)
  }

  private func protection(_ node: YAMLNode) throws -> NameMap<JSONValue>? {
    let given: [String: YAMLNode] = try nodes.mapping(
      node, "`protection`", allowed: ["keep", "keepSeconds"], needsValues: true)
    return try amount("keep", or: "keepSeconds", in: given, example: "24h").map { ["keepSeconds": $0] }
  }

  private func backup(_ node: YAMLNode) throws -> NameMap<JSONValue>? {
    let given: [String: YAMLNode] = try nodes.mapping(
      node, "`backup`", allowed: Self.textFields + ["keep", "keepMs", "maxBacklog", "maxBacklogBytes"],
      needsValues: true)
    guard given["to"] != nil, given["keyFile"] != nil else { return nil }
    var fields: NameMap<JSONValue> = [:]
    for name in Self.textFields {
      if let field = given[name] { fields[name] = .string(try nodes.value(field, name) { $0 }) }
    }
    fields["keepMs"] =
      try amount("keep", or: "keepMs", in: given, example: "30d") ?? .integer(BackupPolicy.defaultKeepMs)
    fields["maxBacklogBytes"] = try amount("maxBacklog", or: "maxBacklogBytes", in: given, example: "100G")
    return fields
  }

  private func amount(_ name: String, or field: String, in given: [String: YAMLNode], example: String) throws
    -> JSONValue?
  {
    for key in [name, field] where name == "keep" {
      if let node = given[key] { try nodes.value(node, key, DurationText.refuseAmbiguousMonths) }
    }
    let reader = PolicyValueReader(nodes: nodes)
    guard let node = given[name] else { return try given[field].map { try reader.number($0, named: field, as: field) } }
    guard given[field] == nil else { throw nodes.fail(node, "`\(name)` is also set by `\(field)`; remove one of them") }
    // Whoever writes `keep: 30` does not mean seconds.
    guard node.string?.contains(where: \.isLetter) == true else {
      throw nodes.fail(node, "`\(name)` needs a unit, as in \(example)")
    }
    return try reader.number(node, named: name, as: field)
  }
}
