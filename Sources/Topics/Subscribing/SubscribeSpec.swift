import Bytes
import Catalog
import PulsarWire
import Schemas
import Subscriptions
import TopicLog

/// What a session asks for when a client subscribes.
package struct SubscribeSpec: Sendable {
  package var subscription: String
  package var type: SubscriptionType
  package var options: ConsumerOptions
  package var isDurable: Bool
  /// Where a reader begins; nil for `initial`.
  package var start: MessageIDData?
  var initial: InitialPosition
  /// A new subscription begins this many seconds ago; 0 for `initial`.
  var rollbackSeconds: UInt64
  package var schema: SchemaDefinition?
  var isReplicated: Bool
  package var properties: NameMap<String>

  package init(
    subscription: String, type: SubscriptionType, options: ConsumerOptions, isDurable: Bool,
    start: MessageIDData? = nil, initial: InitialPosition, rollbackSeconds: UInt64, schema: SchemaDefinition? = nil,
    isReplicated: Bool, properties: NameMap<String>
  ) {
    self.subscription = subscription
    self.type = type
    self.options = options
    self.isDurable = isDurable
    self.start = start
    self.initial = initial
    self.rollbackSeconds = rollbackSeconds
    self.schema = schema
    self.isReplicated = isReplicated
    self.properties = properties
  }
}
