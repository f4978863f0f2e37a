import Catalog
import LinkWire
import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct ReportBookTests {
  private func time(_ ms: Int64) -> ReportBook.Time { .init(monotonicMs: ms, wallMs: 5_000_000 + ms) }

  private func hear(
    _ status: RegionStatus, from sender: String? = nil, ageMs: Int64 = 0, atMs: Int64, _ book: inout ReportBook
  ) {
    let via = sender ?? status.region
    let origin = sender.map { OriginID(region: $0, incarnation: 1) } ?? status.origin
    book.receive([RelayedStatus(status: status, ageMs: ageMs, via: via)], from: origin, now: time(atMs))
  }

  private func ages(_ book: ReportBook, atMs: Int64) -> [String: Int64] {
    Dictionary(uniqueKeysWithValues: book.contents(now: time(atMs)).statuses.map { ($0.status.region, $0.ageMs) })
  }

  @Test func ageDoesNotDependOnTheSendersClock() {
    var book = ReportBook(region: "eu")
    hear(Fixture.status("us", atMs: 9_000_000_000), ageMs: 200, atMs: 1000, &book)
    #expect(ages(book, atMs: 1500) == ["us": 700])
    hear(Fixture.status("us", atMs: 5), ageMs: 200, atMs: 2000, &book)
    #expect(ages(book, atMs: 2000) == ["us": 200], "the sender's clock was set back")
  }

  @Test func aReportThatCirculatesDoesNotStayYoung() {
    var book = ReportBook(region: "eu")
    hear(Fixture.status("us"), atMs: 0, &book)
    hear(Fixture.status("us"), from: "ap", ageMs: 100, atMs: 9000, &book)
    #expect(ages(book, atMs: 9000) == ["us": 9000])
  }

  @Test func aPeerCannotReplaceThisRegionOrOneThatReportsDirectly() {
    var book = ReportBook(region: "eu")
    hear(Fixture.status("us"), ageMs: 500, atMs: 0, &book)
    hear(Fixture.status("us", atMs: 7), from: "ap", atMs: 100, &book)
    hear(Fixture.status("eu"), from: "ap", atMs: 100, &book)
    #expect(book.contents(now: time(100)).statuses.map(\.status) == [Fixture.status("us")])
    for number in 0..<200 { hear(Fixture.status("r\(number)"), from: "ap", atMs: 100, &book) }
    #expect(ages(book, atMs: 100).count == ReportBook.maximumRegions)
  }

  @Test func theContactSaysUpToWhenMessagesHaveArrived() {
    var book = ReportBook(region: "eu")
    var us = Fixture.status("us", to: ["eu"])
    us.report.namespaces[0].behindSeconds = 2.5
    hear(us, atMs: 0, &book)
    #expect(book.contents(now: time(0)).contacts.map(\.completeThroughMs) == [["a/b": 97_500]])
    us = Fixture.status("us", to: ["eu"], atMs: 200_000)
    us.report.links[0].behindSeconds = nil
    hear(us, atMs: 1000, &book)
    #expect(book.contents(now: time(1000)).contacts.map(\.completeThroughMs) == [["a/b": 97_500]], "lag is unknown")
  }

  @Test func recordsAreSavedAtFirstThenRarelyAndWhenTheSourceFallsSilent() throws {
    var book = ReportBook(region: "eu")
    var saved: [Int64: ReportBook.Record] = [:]
    for second in Int64(0)...30 {
      if second <= 12 { hear(Fixture.status("us", to: ["eu"], atMs: second), atMs: second * 1000, &book) }
      saved[second] = book.takeRecordsToSave(now: time(second * 1000))["us"]
    }
    #expect(saved.keys.sorted() == [0, 10, 15])
    var restarted = ReportBook(region: "eu")
    let now = ReportBook.Time(monotonicMs: 3, wallMs: time(60_000).wallMs)
    restarted.restore(try #require(saved[15]), now: now)
    #expect(restarted.contents(now: now).statuses.map(\.ageMs) == [48_000])
    #expect(restarted.contents(now: now).contacts.map(\.heardAtMs) == [time(12_000).wallMs])
  }

  @Test func aSilentRegionIsForgottenOnlyAfterAnOperatorRemovesIt() {
    var book = ReportBook(region: "eu")
    book.configure(destinations: ["us"], clusters: ["us"], now: time(0))
    hear(Fixture.status("us"), atMs: 0, &book)
    book.configure(destinations: ["us"], clusters: ["us"], now: time(99_000))
    #expect(!book.isEmpty)
    book.configure(destinations: [], clusters: ["us"], now: time(100_000))
    hear(Fixture.status("us"), from: "ap", ageMs: 100_000, atMs: 100_000, &book)
    #expect(book.isEmpty)
  }

  @Test func aRegionThatHasJustLeftIsNotRelayed() {
    var book = ReportBook(region: "eu")
    book.configure(destinations: ["us"], clusters: ["us"], now: time(0))
    hear(Fixture.status("us"), atMs: 0, &book)
    book.configure(destinations: [], clusters: ["us"], now: time(100))
    #expect(ages(book, atMs: 100) == ["us": 100], "it may still send to this region")
    book.configure(destinations: [], clusters: [], now: time(200))
    hear(Fixture.status("us"), from: "ap", ageMs: 300, atMs: 300, &book)
    #expect(book.isEmpty)
    book.configure(destinations: [], clusters: ["us"], now: time(400))
    hear(Fixture.status("us"), from: "ap", atMs: 400, &book)
    #expect(ages(book, atMs: 400) == ["us": 0], "it has joined again")
  }

  @Test func largeReportsAreTruncatedAndTakeTurns() throws {
    func large(_ name: String) -> RelayedStatus {
      var status = Fixture.status(name, to: ["eu"])
      status.report.namespaces += (0..<2000).map { number in
        var lag = status.report.namespaces[0]
        (lag.namespace, lag.behindSeconds) = ("a/n\(number)", Double(number))
        return lag
      }
      return RelayedStatus(status: status, ageMs: 1, via: name)
    }
    let sent = try (0..<2).flatMap {
      try LinkLagReports(own: large("us"), others: [large("a"), large("b")], transitMs: 10, turn: $0)
        .statuses(from: "us", transitMs: 100)
    }
    #expect(Set(sent.map(\.status.region)) == ["us", "a", "b"])
    #expect(sent.allSatisfy { $0.ageMs == 111 && $0.status.isTruncated })
    #expect(sent[0].status.report.namespaces.first?.namespace == "a/n1999")
  }

  @Test func damagedReportsAreRefusedOrShownWithoutACrash() throws {
    var eu = Fixture.status("eu", to: ["us"])
    eu.origins = [Fixture.holding(.replaced, entry: 5, missing: ["us": 6])]
    let bytes = try eu.encoded()
    #expect(try RegionStatus(decoding: bytes) == eu)
    #expect(throws: PolicyError.self) { try RegionStatus(decoding: Fixture.status("eu; rm").encoded()) }
    #expect(throws: PolicyError.self) { try RegionStatus(decoding: bytes + Array(repeating: 0x20, count: 70_000)) }
    var (seed, accepted) = (UInt64(1), 0)
    for _ in 0..<600 {
      seed = seed &* 6_364_136_223_846_793_005 &+ 1
      var damaged = bytes
      let insertions = ["-", "9", "999999999999999999", "e300", "\\u001b"]
      damaged.insert(contentsOf: insertions[Int(seed >> 60) % 5].utf8, at: Int(seed >> 33) % bytes.count)
      guard let status = try? RegionStatus(decoding: damaged) else { continue }
      accepted += 1
      let lag = Fixture.view(Fixture.status("us", incarnation: 2), relaying: [(status, 0)]).lag(asOfMs: 1)
      let screen = LagScreen(lag: lag, verdict: lag.verdict(), style: .init(color: false, unicode: true))
      #expect(!screen.lines.joined().contains("\u{1B}"))
    }
    #expect(accepted > 10)
  }
}
