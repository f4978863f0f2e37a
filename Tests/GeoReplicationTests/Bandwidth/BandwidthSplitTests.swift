import Catalog
import EventLoops
import TestSupport
import Testing

@testable import GeoReplication

@Suite(.oneCore) struct BandwidthSplitTests {
  private struct Region {
    let limits: BandwidthRates
    var brokers: [BandwidthSplit] = []
    var now = NIODeadline.distantPast

    var links: [Int] { brokers.map { Int(($0.rates(to: "eu").link ?? 0).rounded()) } }

    mutating func join() {
      brokers.append(BandwidthSplit())
      brokers[brokers.count - 1].setLimits(["eu": limits], initial: 0)
    }

    /// Checks the sums after every step. In simultaneous rounds, all brokers read the reports before any acts.
    mutating func run(
      _ rounds: Int, _ demands: [BandwidthPlan.Demands], simultaneous: Bool = false,
      hears: (Int, Int) -> Bool = { _, _ in true }
    ) {
      while brokers.count < demands.count { join() }
      for _ in 0..<rounds {
        now = now + .seconds(1)
        let before = brokers
        for own in brokers.indices {
          let seen = simultaneous ? before : brokers
          let others = seen.indices.filter { $0 != own }.map { hears(own, $0) ? seen[$0].report : nil }
          brokers[own].update(demand: ["eu": demands[own]], others: others, now: now)
          let rates = brokers.map { $0.rates(to: "eu") }
          let total: Double = rates.compactMap(\.link).reduce(0, +)
          #expect(total < 1000.001)
          for (name, limit) in limits.namespaces {
            let excess: Double = rates.compactMap { $0.namespaces[name] }.reduce(-limit, +)
            #expect(excess < 0.001)
          }
        }
      }
    }
  }

  private let a: NamespaceName
  private let b: NamespaceName
  private let busy = BandwidthDemand(wantsMore: true)

  init() throws { (a, b) = (try NamespaceName("t/a"), try NamespaceName("t/b")) }

  @Test func theLimitFollowsDemandThroughAJoinAndADeath() {
    var region = Region(limits: .init(link: 1000))
    region.run(3, [[a: busy], [:]])
    #expect(region.links == [975, 25])
    region.run(3, [[:], [a: busy], [a: busy]])
    #expect(region.links == [17, 492, 492])
    region.run(9, [[:], [a: busy], [a: busy]]) { $0 != 2 && $1 != 2 }
    #expect(region.links == [333, 333, 333])
    region.brokers.removeLast()
    region.run(4, [[:], [a: busy]])
    #expect(region.links == [25, 975])
  }

  @Test func weightsAndLiveTopicsCountAcrossBrokers() {
    var region = Region(limits: .init(link: 1000, weights: [a: 4]))
    region.run(3, [[a: busy], [b: busy]])
    #expect(region.links == [785, 215])
    region.run(3, [[a: busy], [a: busy, b: busy]])
    #expect(region.links == [405, 595] && region.brokers[1].rates(to: "eu").weights == [a: 2, b: 1])
    region.run(3, [[a: busy], [a: BandwidthDemand(sent: 640, live: 640)]])
    #expect(region.links == [215, 785])
  }

  @Test(arguments: 0..<10 as Range<UInt64>) func theSumsHoldUnderRandomDemandAndSilence(seed: UInt64) {
    var random = SeededGenerator(seed: seed)
    var region = Region(limits: .init(link: 1000, namespaces: [a: 400]))
    let choices: [BandwidthPlan.Demands] = [[:], [a: busy], [b: busy], [a: .init(sent: 200, live: 90), b: busy]]
    for step in 0..<30 {
      let demands = (0..<2 + step / 10).map { _ in choices[Int.random(in: 0..<4, using: &random)] }
      let deaf: UInt64 = Bool.random(using: &random) ? 0 : random.next() & random.next()
      region.run(Int.random(in: 1...9, using: &random), demands, simultaneous: Bool.random(using: &random)) {
        let bit: UInt64 = 1 << UInt64($0 * 4 + $1)
        return deaf & bit == 0
      }
    }
    region.run(5, [[b: busy], [:], [:], [:]])
    #expect(region.links[0] > 950)
  }
}
