import Topics
import Catalog
extension ProducerSpec {
  func checkTexts() throws(BrokerError) {
    try TextLimits.check(name, "producer name")
    // What regions tell each other is theirs to bound.
    if stream == nil { try TextLimits.check(metadata, "producer properties") }
    try TextLimits.check(initialSubscription ?? "", "subscription name")
  }
}

extension SubscribeSpec {
  func checkTexts() throws(BrokerError) {
    try TextLimits.check(subscription, "subscription name")
    try TextLimits.check(options.name, "consumer name")
    try TextLimits.check(options.metadata, "consumer properties")
    try TextLimits.check(properties, "subscription properties")
  }

  func check(against configuration: BrokerConfiguration) throws(BrokerError) {
    let (size, limit): (Int, Int) = (TextLimits.size(options.metadata), configuration.maxConsumerMetadataSize)
    guard limit == 0 || size <= limit else {
      throw .badRequest("The consumer properties must total at most \(limit) bytes (got \(size))")
    }
    guard type != .keyShared || configuration.subscriptionKeySharedEnable else {
      throw BrokerError(.notAllowed, "Key_Shared subscription is disabled by broker.")
    }
  }
}
