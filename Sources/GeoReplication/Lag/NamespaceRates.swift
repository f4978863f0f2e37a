/// A namespace's share of the throughput of a link, per second.
package struct NamespaceRates: Codable, Sendable, Equatable {
  /// Published in the source.
  package var inMessages: Double = 0
  package var inBytes: Double = 0
  /// Acknowledged by the destination.
  package var outMessages: Double = 0
  package var outBytes: Double = 0

  /// Rounded, and nil without traffic, because the size of a report is limited.
  package static func sum(_ parts: some Sequence<NamespaceRates>) -> NamespaceRates? {
    var sum: NamespaceRates = NamespaceRates()
    for part in parts {
      sum.inMessages += part.inMessages
      sum.inBytes += part.inBytes
      sum.outMessages += part.outMessages
      sum.outBytes += part.outBytes
    }
    sum = NamespaceRates(
      inMessages: (sum.inMessages * 100).rounded() / 100, inBytes: sum.inBytes.rounded(),
      outMessages: (sum.outMessages * 100).rounded() / 100, outBytes: sum.outBytes.rounded())
    return sum == NamespaceRates() ? nil : sum
  }
}

extension ReplicatorSample {
  var rates: NamespaceRates {
    NamespaceRates(
      inMessages: enteredMessagesPerSecond, inBytes: enteredBytesPerSecond, outMessages: sentMessagesPerSecond,
      outBytes: sentBytesPerSecond)
  }
}
