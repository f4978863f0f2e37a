/// Parts of error texts that brokers recognize. Earlier releases send and match them, so they must not change.
package enum WireText: String {
  /// A broker failed to decode a request, as one of an earlier release does during a rolling upgrade.
  case brokerRequest = "inter-broker request"
  case unsupportedLinkMessage = "does not support link messages of kind"
  case unreplicatedTopics = "are not fully replicated"

  package func occurs(in error: any Error) -> Bool { "\(error)".contains(rawValue) }
}
