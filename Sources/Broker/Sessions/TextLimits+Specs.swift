import Topics
import Catalog
extension ProducerSpec {
  func checkTexts() throws(BrokerError) {
    try TextLimits.check(name, "producer's name")
    // What regions tell each other is theirs to bound.
    if stream == nil { try TextLimits.check(metadata, "properties of a producer") }
    try TextLimits.check(initialSubscription ?? "", "subscription's name")
  }
}

extension SubscribeSpec {
  func checkTexts() throws(BrokerError) {
    try TextLimits.check(subscription, "subscription's name")
    try TextLimits.check(options.name, "consumer's name")
    try TextLimits.check(options.metadata, "properties of a consumer")
    try TextLimits.check(properties, "properties of a subscription")
  }
}
