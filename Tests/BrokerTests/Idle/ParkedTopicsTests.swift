import Catalog
import EventLoops
import TestSupport
import Testing

@testable import Broker
@testable import Topics

@Suite(.oneCore) struct ParkedTopicsTests {
  private let route = ParkedTopics.Route(region: "eu", incarnation: 1, isPaused: false)
  private let now: NIODeadline = .uptimeNanoseconds(5_000_000_000)

  @Test(arguments: 0..<20 as Range<UInt64>) func aSavedBacklogIsReadBackOrNotAtAll(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    func number() -> Int64 { Int64.random(in: 0..<1 << 50, using: &random) }
    var backlog = ParkedBacklog(
      messages: UInt64(number()), bytes: UInt64(number()), ageMs: number(), measuredAtMs: number())
    backlog.owesReports = seed % 2 == 0
    let (mark, digest) = (number(), number())
    var properties: [String: Int64] = [:]
    backlog.write(into: &properties, mark: mark, digest: digest)
    let read = try #require(ParkedBacklog.read(from: properties, digest: digest))
    #expect(read.backlog == backlog && read.mark == mark)
    #expect(ParkedBacklog.read(from: properties, digest: digest + 1) == nil)
    for (key, value) in properties.sorted(by: <) {
      for wrong in [nil, value ^ (1 + number())] {
        var damaged = properties
        damaged[key] = wrong
        #expect(ParkedBacklog.read(from: damaged, digest: digest) == nil)
      }
    }
    ParkedBacklog.remove(from: &properties)
    #expect(properties.isEmpty)
  }

  @Test(arguments: 0..<5 as Range<UInt64>) func theSumsFollowTheTopics(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    var (parked, model): (ParkedTopics, [TopicName: ParkedBacklog]) = (ParkedTopics(), [:])
    for step in 0..<Int64(300) {
      let name = try TopicName("persistent://a/b/t\(Int.random(in: 0..<12, using: &random))")
      if Bool.random(using: &random) {
        let backlog = ParkedBacklog(
          messages: .random(in: 1...9, using: &random), bytes: .random(in: 1...999, using: &random),
          ageMs: .random(in: 0...9999, using: &random), measuredAtMs: step)
        parked.set(name, [route: backlog], now: now, wallMs: 0)
        model[name] = backlog
      } else {
        parked.forget(name)
        model[name] = nil
      }
      let (sum, age) = (parked.sums(to: "eu").first, model.values.map(\.ageMs).max())
      #expect(sum?.topics ?? 0 == model.count)
      #expect(sum?.messages ?? 0 == model.values.map(\.messages).reduce(0, +))
      #expect(sum?.bytes ?? 0 == model.values.map(\.bytes).reduce(0, +))
      #expect(sum.map { 5000 - $0.bornAtMs } == age)
      #expect(parked.oldest(to: "eu", limit: 1) { _ in true }.map(\.worst) == sum.map { [$0.worst] } ?? [])
      #expect(parked.sums(to: "ap").isEmpty)
    }
  }

  @Test func aClockThatIsSetBackMakesNoBacklogYounger() throws {
    let name = try TopicName("persistent://a/b/t")
    let backlog = ParkedBacklog(messages: 1, bytes: 1, ageMs: 100, measuredAtMs: 9000)
    var parked = ParkedTopics()
    parked.set(name, [route: backlog], now: now, wallMs: 9500)
    parked.set(name, [route: backlog], now: now + .seconds(60), wallMs: 0)
    #expect(parked.sums(to: "eu").map(\.bornAtMs) == [4400])
    #expect(parked.sums(to: "eu").map(\.route.isAgeKnown) == [true])
  }

  @Test func aBacklogThatWasMeasuredInTheFutureHasNoKnownAge() throws {
    let name = try TopicName("persistent://a/b/t")
    let backlog = ParkedBacklog(messages: 1, bytes: 1, ageMs: 100, measuredAtMs: 9000)
    var parked = ParkedTopics()
    for wallMs: Int64 in [0, 60_000] {
      parked.set(name, [route: backlog], now: now + .milliseconds(wallMs), wallMs: wallMs)
      #expect(parked.sums(to: "eu").map(\.route.isAgeKnown) == [false])
    }
  }

  @Test func aTopicWaitsUntilAnObstacleMayBeGone() {
    var profile = IdleProfile()
    profile.job = .visit
    profile.parked = [
      "eu": .init(obstacle: .unreachable, incarnation: 1, owesReports: false),
      "ap": .init(obstacle: .paused(revision: 1), incarnation: nil, owesReports: false),
    ]
    #expect(profile.resumed(incarnations: ["eu": 1, "ap": 7]) { _, _ in true } == nil)
    #expect(profile.resumed(incarnations: [:]) { $1 == "eu" }?.job == .examine)
    let returned = profile.resumed(incarnations: [:]) { _, _ in false }
    #expect(returned?.job == .replicate && returned?.hasUnknownLag == false)
    #expect(returned?.resumed(incarnations: [:]) { _, _ in false } == nil)
    let rebuilt = profile.resumed(incarnations: ["eu": 2]) { _, _ in true }
    #expect(rebuilt?.job == .replicate && rebuilt?.hasUnknownLag == true)
  }
}
