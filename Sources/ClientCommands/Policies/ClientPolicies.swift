import Catalog
import JSONCoding
import Commands

// What clients may bring and ask for.

extension SchemaCompatibilityStrategy: ExpressibleByArgument {}

struct SchemaCompatibilityOptions: PolicyOptions {
  @Option(
    name: [.customShort("c"), .customLong("compatibility")], help: "Compatibility required of a new schema version.")
  var strategy: SchemaCompatibilityStrategy

  var body: JSONValue { .string(strategy.rawValue) }
}

struct SubscriptionTypesOptions: PolicyOptions {
  @Option(
    name: .shortAndLong,
    help: "Allowed subscription types, separated by commas: Exclusive, Shared, Failover, Key_Shared.")
  var types: String

  var body: JSONValue { Arguments.list(types) }
}

struct MaxMessageSizeOptions: PolicyOptions {
  @Option(
    name: [.customShort("m"), .customLong("max-message-size")],
    help: "Maximum message size, such as 100k or 1M; 0 uses the broker's limit.")
  var size: SizeArgument

  var body: JSONValue { .integer(Int64(size.bytes)) }
}
