import HTTP

extension Route {
  /// The parameters with the subscription's name as the caller meant it.
  ///
  /// Under a topic's `subscription/`, Pulsar's admin clients encode the name twice, and Pulsar decodes it twice. Functions depend
  /// on that, because their subscriptions are named `tenant/namespace/function`. Meridian's own client encodes once.
  func decodingSubscription(in parameters: [String: String], userAgent: String) -> [String: String] {
    guard let name = parameters["subscription"], pattern.contains(":topic/subscription/"),
      !userAgent.hasPrefix("meridian")
    else { return parameters }
    var decoded: [String: String] = parameters
    decoded["subscription"] = PercentCoding.decode(name, plusIsSpace: userAgent.hasPrefix("Pulsar-Java")) ?? name
    return decoded
  }
}
