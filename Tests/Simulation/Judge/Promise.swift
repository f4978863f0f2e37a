import Catalog
import EventLoops

/// A message of a ``Mix``, with what its clients were told and what has happened to its copies.
final class Promise: CustomStringConvertible, @unchecked Sendable {
  /// An action that removed a region's copy, or its place in the subscription.
  struct Damage {
    let action: Action
    let region: String
    let at: NIODeadline
  }

  /// Rises in the order in which a topic's plain messages are sent.
  let number: Int
  let topic: TopicName
  let key: String
  let schema: RecordSchema?
  let transaction: PromisedTransaction?
  let createdAt: NIODeadline
  /// The regions that it was sent to, once for each attempt.
  var attempts: [RegionLife] = []
  var hasReceipt: Bool = false
  /// Whether the subscription's application has processed it.
  var isConsumed: Bool = false
  /// Whether its acknowledgement was confirmed, and had time to reach every region.
  var isAcknowledgedEverywhere: Bool = false
  /// Whether the application that stores message IDs has read it.
  var isRead: Bool = false
  var damage: [Damage] = []
  /// Why it may be missing, out of order, or stored once for each attempt.
  var lossExcuse: Excuse?
  var orderExcuse: Excuse?
  var repeatExcuse: Excuse?
  /// Why no region may know its schema.
  var schemaExcuse: Excuse?

  init(
    _ number: Int, _ topic: TopicName, key: String, _ schema: RecordSchema?, _ transaction: PromisedTransaction?,
    at time: NIODeadline
  ) {
    (self.number, self.topic, self.key, self.schema) = (number, topic, key, schema)
    (self.transaction, createdAt) = (transaction, time)
  }

  var description: String { "message \(number) on \(topic.namespace.localName)/\(topic.localName)" }

  func isDiscarded(in region: RegionLife) -> Bool { damage.last { $0.region == region.name }?.action.isDiscard == true }

  /// Whether its producer was told that consumers will get it.
  var isDue: Bool { transaction.map { $0.answer == .committed } ?? hasReceipt }
}

/// A transaction of a ``Mix``.
final class PromisedTransaction: @unchecked Sendable {
  var messages: [Promise] = []
  var wasAskedToCommit: Bool = false
  var answer: Deal.Answer?
  /// Whether its outcome had time to reach every region.
  var isSettled: Bool = false
  /// Why it may be missing as a whole.
  var voidExcuse: Excuse?
}
