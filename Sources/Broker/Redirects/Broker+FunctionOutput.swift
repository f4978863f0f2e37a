import Catalog
import Topics

extension Broker {
  /// Whether a low sequence ID from this producer means that the message is a duplicate.
  ///
  /// An effectively-once function names its producer after the input topic, and derives sequence IDs from the low bits of the
  /// input's message IDs. Those can fall at a failover, and deduplication would then silently drop all further output.
  func canDeduplicate(_ producer: ProducerSpec) -> Bool {
    guard producer.metadata["application"] == "pulsar-function", producer.name.hasPrefix("persistent://"),
      let input = try? TopicName(producer.name), homeEpoch(of: input.namespace) > 0
    else { return true }
    logger.warning(
      "not deduplicating the output of an effectively-once function, because its input namespace has failed over",
      metadata: ["function": producer.metadata["id"] ?? "", "namespace": input.namespace.description])
    return false
  }
}
