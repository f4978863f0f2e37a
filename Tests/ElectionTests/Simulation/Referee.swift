@testable import Election

/// Watches one namespace for two serving regions, lost messages and reused epochs.
struct Referee {
  private(set) var violation: String?
  private(set) var server: Int?
  private(set) var moves = 0
  private(set) var lastReceipt: Milliseconds = 0
  private var acknowledged = [0, 0, 0]
  private var newest: (term: Term, cut: [Int]) = (0, [0, 0, 0])
  private var epochs: [Int: Int] = [:]

  mutating func fail(_ text: String) { violation = violation ?? text }

  mutating func serving(_ region: Int, term: Term, epoch: Int, log: [Int]) {
    guard term > newest.term else { return }
    if zip(acknowledged, log).contains(where: >) { fail("region \(region) serves without an acknowledged message") }
    if epochs.updateValue(region, forKey: epoch) ?? region != region { fail("two regions served epoch \(epoch)") }
    if server ?? region != region { moves += 1 }
    (server, newest) = (region, (term, log))
  }

  mutating func receipt(from region: Int, count: Int, term: Term, at now: Milliseconds) {
    guard count > acknowledged[region] else { return }
    if term < newest.term, server != region, count > newest.cut[region] {
      fail("region \(region) acknowledged too late")
    }
    (acknowledged[region], lastReceipt) = (count, now)
  }
}
