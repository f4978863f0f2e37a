/// A namespace's share of the throughput of a link, per second.
package struct NamespaceRates: Codable, Sendable, Equatable {
  /// Published in the source.
  package var inMessages: Double
  package var inBytes: Double
  /// Acknowledged by the destination.
  package var outMessages: Double
  package var outBytes: Double

  package init(inMessages: Double = 0, inBytes: Double = 0, outMessages: Double = 0, outBytes: Double = 0) {
    (self.inMessages, self.inBytes, self.outMessages, self.outBytes) = (inMessages, inBytes, outMessages, outBytes)
  }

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
