/// What limits the brokers of a region, and who causes it. The names are on the wire.
package struct RegionLoad: Codable, Sendable, Equatable {
  /// A resource that one broker's requests have waited for during most of the last ten seconds.
  package struct Bottleneck: Codable, Sendable, Equatable {
    package static let resources: (storage: String, cpu: String, memory: String) = ("storage", "cpu", "memory")

    /// One of ``resources``. It is text, so that a later release can add one.
    package var resource: String
    /// Nil in a standalone region.
    package var broker: String?
    package var heaviest: User?

    package init(resource: String, broker: String?, heaviest: User?) {
      (self.resource, self.broker, self.heaviest) = (resource, broker, heaviest)
    }
  }

  package struct User: Codable, Sendable, Equatable {
    package var tenant: String
    /// Of all bytes, from 0 to 1.
    package var share: Double
    package var bytesPerSecond: Double

    /// The tenant with the highest rate; nil if there is none.
    package init?(heaviestOf rates: [String: Double]) {
      guard let top = rates.max(by: { ($0.value, $1.key) < ($1.value, $0.key) }), top.value > 0 else { return nil }
      (tenant, share, bytesPerSecond) = (top.key, top.value / rates.values.reduce(0, +), top.value)
    }
  }

  /// A bookie whose disk will be full within a day at its recent rate.
  package struct FillingDisk: Codable, Sendable, Equatable {
    package var bookie: String
    package var secondsLeft: Double

    package init(bookie: String, secondsLeft: Double) { (self.bookie, self.secondsLeft) = (bookie, secondsLeft) }
  }

  private static let mostListed: Int = 10

  package var bottlenecks: [Bottleneck]
  /// The first to be full comes first.
  package var disks: [FillingDisk]
  /// The bytes per second that the largest writers have stored in the last minutes, by tenant. Empty unless a disk fills.
  package var writers: [String: Double]
  /// The seconds for which each protected namespace delays trimming. Nil unless a disk fills or is nearly full.
  package var protected: [String: Int64]?

  /// Nil if there is nothing to report.
  package init?(
    bottlenecks: [Bottleneck], disks: [FillingDisk], writers: [String: Double], protected: [String: Int64] = [:]
  ) {
    guard !bottlenecks.isEmpty || !disks.isEmpty || !protected.isEmpty else { return nil }
    // Those that probably keep the most.
    func weight(_ item: (key: String, value: Int64)) -> Double {
      Double(item.value) * (1 + writers[String(item.key.prefix { $0 != "/" }), default: 0])
    }
    let listed = protected.sorted { (weight($1), $0.key) < (weight($0), $1.key) }.prefix(Self.mostListed)
    self.protected = listed.isEmpty ? nil : listed.reduce(into: [:]) { $0[$1.key] = $1.value }
    var seen: Set<String> = []
    self.bottlenecks = Array(bottlenecks.prefix(Self.mostListed))
    self.disks = Array(
      disks.sorted { ($0.secondsLeft, $0.bookie) < ($1.secondsLeft, $1.bookie) }.filter {
        seen.insert($0.bookie).inserted
      }.prefix(Self.mostListed))
    self.writers = writers.sorted { $0.value > $1.value }.prefix(disks.isEmpty ? 0 : Self.mostListed).reduce(into: [:])
    { $0[$1.key] = $1.value }
  }

  package init?(uniting parts: [RegionLoad]) {
    self.init(
      bottlenecks: parts.flatMap(\.bottlenecks), disks: parts.flatMap(\.disks),
      writers: parts.reduce(into: [:]) { $0.merge($1.writers, uniquingKeysWith: +) },
      protected: parts.reduce(into: [:]) { $0.merge($1.protected ?? [:], uniquingKeysWith: max) })
  }
}
