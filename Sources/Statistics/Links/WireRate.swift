import EventLoops

/// The recent traffic of a link, before and after link compression.
package struct WireRate: Codable, Sendable, Equatable {
  package var uncompressedBytesPerSecond: Double
  /// Without TLS and TCP overhead.
  package var bytesPerSecond: Double

  /// Nil without traffic.
  package var compressionRatio: Double? { bytesPerSecond >= 1 ? uncompressedBytesPerSecond / bytesPerSecond : nil }

  package static let zero: WireRate = WireRate(uncompressedBytesPerSecond: 0, bytesPerSecond: 0)

  static func + (a: WireRate, b: WireRate) -> WireRate {
    WireRate(
      uncompressedBytesPerSecond: a.uncompressedBytesPerSecond + b.uncompressedBytesPerSecond,
      bytesPerSecond: a.bytesPerSecond + b.bytesPerSecond)
  }

  /// Derives the rate from readings of a link's counters.
  package struct Window: Sendable {
    private static let length: TimeAmount = .seconds(5)

    /// At least a second apart, and never empty.
    private var readings: [(at: NIODeadline, total: LinkTraffic.Count)]

    package init(start: NIODeadline) { readings = [(start, .zero)] }

    package mutating func rate(total: LinkTraffic.Count, now: NIODeadline) -> WireRate {
      while readings.count > 1, now - readings[1].at >= Self.length { readings.removeFirst() }
      if now - readings[readings.count - 1].at >= .seconds(1) { readings.append((now, total)) }
      let seconds: Double = max(1, Double((now - readings[0].at).nanoseconds) / 1e9)
      return WireRate(
        uncompressedBytesPerSecond: (Double(total.bytes &- readings[0].total.bytes) / seconds).rounded(),
        bytesPerSecond: (Double(total.wireBytes &- readings[0].total.wireBytes) / seconds).rounded())
    }
  }
}
