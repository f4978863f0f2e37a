/// What a broker tells the others about its load.
package struct LoadReport: Codable, Equatable, Sendable {
  /// Bundles that a report names at most: the busiest.
  static let maximumBundles = 2000

  /// The share of its processors that the process uses, from 0 to 1.
  package var cpu = 0.0
  package var memoryBytes = 0
  package var memoryLimitBytes = 0
  package var connections = 0
  package var total = Traffic()
  /// Those with loaded topics.
  package var bundles: [String: Traffic] = [:]
  /// The weighted share of what is shortest: processors, memory or network.
  package var usage = 0.0

  package init() {}

  mutating func complete(with all: [BundleName: Traffic], _ settings: BalanceConfiguration) {
    total = Traffic(sum: all.values)
    for (name, traffic) in all.sorted(by: { $0.value.work > $1.value.work }).prefix(Self.maximumBundles) {
      bundles[name.description] = traffic
    }
    let memory = memoryLimitBytes > 0 ? Double(memoryBytes) / Double(memoryLimitBytes) : 0
    let network = settings.networkGigabits > 0 ? Double(total.bytesPerSecond) * 8e-9 / settings.networkGigabits : 0
    usage = max(cpu * settings.cpuWeight, memory * settings.memoryWeight, network)
  }
}
