import EventLoops
import TestSupport
import Testing

@testable import TopicLog

@Suite("A fault at each step of tiered storage", .oneCore)
struct OffloadFaultTests {
  typealias Fault = OffloadingBroker.Fault

  /// Runs `work` with the fault at each of its steps in turn. Then `successor` runs as a new owner, a stalled owner
  /// continues, and `check` runs after the region's periodic cleanup.
  private func atEachStep(
    _ fault: Fault, isOffloaded: Bool, atLeast: Int, work: @escaping @Sendable (TopicLog) async throws -> Void,
    successor: @escaping @Sendable (OffloadSite, Comment) async throws -> Void,
    check: @escaping @Sendable (OffloadSite, Comment) async throws -> Void
  ) throws {
    for step in 0... {
      let wasReached: ManagedAtomic<Bool> = ManagedAtomic(false)
      try inVirtualTime(seed: UInt64(step + 1)) {
        let site: OffloadSite = OffloadSite()
        try await site.fill()
        let broker: OffloadingBroker = OffloadingBroker(site)
        let log: TopicLog = try await broker.open()
        if isOffloaded { await log.offloadDue() }
        broker.inject(fault, after: step)
        let working: Task<Void, any Error> = Task(on: testLoops.next()) { try await work(log) }
        try await pause(for: .seconds(20))
        wasReached.store(broker.hasMetFault, ordering: .relaxed)
        try await successor(site, "step \(step)")
        if fault == .stall { broker.resume() }
        _ = await working.result
        try await pause(for: .seconds(5))
        try await log.on { log.end(.closed(topic: log.name)) }
        try await OffloadingBroker(site).cleanUp()
        try await check(site, "step \(step)")
      }
      guard wasReached.load(ordering: .relaxed) else { return #expect(step >= atLeast) }
    }
  }

  private static func expectMessages(_ site: OffloadSite, _ step: Comment) async throws {
    let log: TopicLog = try await OffloadingBroker(site).open()
    #expect(try await log.readAll() == site.messages, step)
    try await log.close()
  }

  private static func trimEverything(_ log: TopicLog) async throws {
    try await log.on { (log.configuration.retentionTime, log.configuration.retentionSize) = (.zero, 0) }
    try await log.trim()
  }

  private static func trimAsSuccessor(_ site: OffloadSite) async throws {
    let log: TopicLog = try await OffloadingBroker(site).open()
    try await trimEverything(log)
    try await log.close()
  }

  private static func remove(_ site: OffloadSite) async throws {
    try await TopicLog.remove(
      name: OffloadSite.topic, provider: site.ledgers, metadata: site.metadata, on: testLoops.next(), logger: quiet,
      archives: OffloadingBroker(site))
  }

  private static func expectNothingLeft(_ site: OffloadSite, _ step: Comment) {
    #expect(site.objects == [] && site.unfinished == 0 && site.garbage == [] && site.ledgers.existing == [], step)
  }

  @Test(
    "of an offload loses nothing and leaves one copy, even if the policy moves to another store",
    arguments: Fault.allCases, [0, 1])
  func offload(fault: Fault, destination: Int) throws {
    try atEachStep(fault, isOffloaded: false, atLeast: 40) { log in
      await log.offloadDue()
    } successor: { site, step in
      try await Self.expectMessages(site, step)
      let log: TopicLog = try await OffloadingBroker(site, destination: destination).open()
      await log.offloadDue()
      try await log.close()
    } check: { site, step in
      #expect(
        site.objects.count == 2 && site.unfinished == 0 && site.garbage == [] && site.ledgers.existing == [], step)
      try await Self.expectMessages(site, step)
    }
  }

  @Test("of an offload leaves nothing behind if the next owner trims the ledgers", arguments: Fault.allCases)
  func offloadThenTrim(fault: Fault) throws {
    try atEachStep(fault, isOffloaded: false, atLeast: 40) {
      await $0.offloadDue()
    } successor: { site, _ in
      try await Self.trimAsSuccessor(site)
    } check: {
      Self.expectNothingLeft($0, $1)
    }
  }

  @Test("of an offload leaves nothing behind if the topic is then deleted", arguments: Fault.allCases)
  func offloadThenDelete(fault: Fault) throws {
    try atEachStep(fault, isOffloaded: false, atLeast: 40) {
      await $0.offloadDue()
    } successor: { site, _ in
      try await Self.remove(site)
    } check: {
      Self.expectNothingLeft($0, $1)
    }
  }

  @Test("of trimming leaves no ledger half deleted", arguments: Fault.allCases)
  func trim(fault: Fault) throws {
    try atEachStep(fault, isOffloaded: true, atLeast: 10) {
      try await Self.trimEverything($0)
    } successor: { site, step in
      let log: TopicLog = try await OffloadingBroker(site).open()
      #expect([[], site.messages].contains(try await log.readAll()), step)
      try await log.close()
      try await Self.trimAsSuccessor(site)
    } check: {
      Self.expectNothingLeft($0, $1)
    }
  }

  @Test("of a deletion leaves nothing behind once the deletion is repeated", arguments: Fault.allCases)
  func delete(fault: Fault) throws {
    try atEachStep(fault, isOffloaded: true, atLeast: 10) {
      try await $0.delete()
    } successor: { site, _ in
      try await Self.remove(site)
    } check: {
      Self.expectNothingLeft($0, $1)
    }
  }

  @Test("leaves nothing behind if the owner itself trims or deletes during the offload", arguments: [false, true])
  func ownerRemoves(deletes: Bool) throws {
    for step in 0..<60 {
      try inVirtualTime {
        let site: OffloadSite = OffloadSite()
        try await site.fill()
        let broker: OffloadingBroker = OffloadingBroker(site)
        let log: TopicLog = try await broker.open()
        broker.inject(.stall, after: step)
        try await log.on { log.offloadSoon() }
        // The stalled step wakes up after the removal has begun.
        try await pause(for: .milliseconds(500))
        broker.resume()
        if deletes { try await log.delete() } else { try await Self.trimEverything(log) }
        try await broker.cleanUp()
        Self.expectNothingLeft(site, "step \(step)")
        try await log.close()
      }
    }
  }
}
