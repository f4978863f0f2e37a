import Bytes
import Catalog
import Inputs
import PulsarWire

/// How closely two schemas are compared.
enum SchemaRules: Sendable {
  /// For schemas that are new.
  case strict
  /// For schemas that stored messages already use. Accepts whatever this or any earlier release accepts.
  case lenient
}

/// Whether one schema may follow another.
struct SchemaCompatibility {
  var strategy: SchemaCompatibilityStrategy
  var rules: SchemaRules = .strict

  /// Why `new` may not follow `old`; nil if it may.
  func objection(to new: ParsedSchema, after old: ParsedSchema) -> String? {
    if strategy == .alwaysCompatible || new.isEquivalent(to: old) { return nil }
    if strategy == .alwaysIncompatible { return "the topic's schema may not change (ALWAYS_INCOMPATIBLE)" }
    guard new.definition.type == old.definition.type else {
      return "exists schema type \(old.typeName), new schema type \(new.typeName)"
    }
    switch (new.content, old.content) {
    // Protobuf matches fields by number, so Avro's rules do not apply to it.
    case (.avro(let newer), .avro(let older)) where new.definition.type != .protobuf:
      return objection(to: newer, after: older, isJSON: new.definition.type == .json)
    case _ where rules == .lenient: return nil
    case (.protobuf(let newer), .protobuf(let older)):
      guard newer != older, let root = new.protobufRoot, let oldRoot = old.protobufRoot else { return nil }
      return root.objection(after: oldRoot)
    case (.keyValue(let key, let value), .keyValue(let oldKey, let oldValue)):
      return objection(to: key, after: oldKey).map { "in the key, \($0)" }
        ?? objection(to: value, after: oldValue).map { "in the value, \($0)" }
    // This includes an invalid stored version, which a valid one must be able to replace.
    default: return nil
    }
  }

  private func objection(to new: AvroSchema, after old: AvroSchema, isJSON: Bool) -> String? {
    if rules == .lenient, new.exceedsEarlierParser || old.exceedsEarlierParser { return nil }
    // Avro's library does not decode JSON messages, so its limits on defaults and unions do not matter for them.
    let applied: SchemaRules = isJSON ? .lenient : rules
    if strategy.newReadsOld, let reason = AvroResolution.objection(reader: new, writer: old, rules: applied) {
      return "the new schema cannot read data written with the previous schema: \(reason)"
    }
    if strategy.oldReadsNew, let reason = AvroResolution.objection(reader: old, writer: new, rules: applied) {
      return "the previous schema cannot read data written with the new schema: \(reason)"
    }
    return nil
  }
}
