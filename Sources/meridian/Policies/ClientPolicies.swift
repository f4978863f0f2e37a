import Catalog
import JSONCoding
import Commands

// What clients may bring and ask for.

extension SchemaCompatibilityStrategy: ExpressibleByArgument {}

struct SchemaCompatibilityOptions: PolicyOptions {
  @Option(name: [.customShort("c"), .customLong("compatibility")], help: "How a new schema must fit the others.")
  var strategy: SchemaCompatibilityStrategy

  var body: JSONValue { .string(strategy.rawValue) }
}

struct SubscriptionTypesOptions: PolicyOptions {
  @Option(name: .shortAndLong, help: "Exclusive, Shared, Failover, Key_Shared, with commas.") var types: String

  var body: JSONValue { Arguments.list(types) }
}

struct MaxMessageSizeOptions: PolicyOptions {
  @Option(
    name: [.customShort("m"), .customLong("max-message-size")], help: "Bytes, or 100k, 1M; 0 is the broker's limit.")
  var size: SizeArgument

  var body: JSONValue { .integer(Int64(size.bytes)) }
}
