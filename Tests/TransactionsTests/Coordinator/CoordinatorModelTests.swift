import Foundation
import PulsarWire
import TestSupport
import Testing

@testable import Transactions

@Suite(.oneCore) struct CoordinatorModelTests {
  enum Script: CaseIterable { case calm, planned, plannedTwice, forced, forcedAndBack, plannedThenForced }

  /// `MERIDIAN_SEEDS` of them from `MERIDIAN_SEED` on, if both are set.
  static var seeds: [UInt64] {
    let environment = ProcessInfo.processInfo.environment
    guard let first = UInt64(environment["MERIDIAN_SEED"] ?? ""),
      let count = UInt64(environment["MERIDIAN_SEEDS"] ?? "")
    else {
      // The last four have found mistakes around a quick failback.
      return Array(0..<10) + [12, 25, 39, 94]
    }
    return Array(first..<first + count)
  }

  @Test(arguments: Script.allCases, [false, true])
  func transactionsStayWhole(_ script: Script, isSynchronous: Bool) throws {
    for seed in Self.seeds {
      let failures = try Self.run(script, isSynchronous: isSynchronous, seed: seed)
      #expect(failures == [], "seed \(seed)")
    }
  }

  @Test func writersContinueAfterAPlannedFailover() throws {
    var resumed = 0
    for seed in 0..<UInt64(20) where resumed == 0 {
      let mesh = ModelMesh(seed: seed, isSynchronous: false)
      try mesh.run(atMost: 250)
      try mesh.failOver(to: "eu")
      try mesh.settle()
      #expect(mesh.failures == [])
      resumed = mesh.jobs.count { $0.isResumed && $0.isCommitConfirmed }
    }
    #expect(resumed > 0)
  }

  static func run(_ script: Script, isSynchronous: Bool, seed: UInt64, tracer: ((String) -> Void)? = nil) throws
    -> [String]
  {
    let mesh = ModelMesh(seed: seed, isSynchronous: isSynchronous)
    mesh.tracer = tracer
    let isForced = script == .forced || script == .forcedAndBack
    try mesh.run(atMost: 250)
    if isForced { try mesh.force(from: "us", to: "eu") } else if script != .calm { try mesh.failOver(to: "eu") }
    try mesh.run(atMost: mesh.chance(0.5) ? 3 : 100)
    if script == .forcedAndBack { try mesh.failOver(to: "us") }
    if script == .plannedTwice { try mesh.failOver(to: mesh.chance(0.5) ? "us" : "ap") }
    if script == .plannedThenForced { try mesh.force(from: "eu", to: "us") }
    try mesh.run(atMost: 60)
    try mesh.settle()

    let active = mesh[mesh["us"].standing.activeRegion!]
    // Without a quorum, a region that was left behind keeps what it had committed.
    let isExact = isSynchronous || !isForced && script != .plannedThenForced
    let agreeing =
      isExact
      ? ModelMesh.regions : script == .forced ? ["eu", "ap"] : script == .plannedThenForced ? ["us", "ap"] : []
    for job in mesh.jobs {
      guard let id = job.id else { continue }
      if Set(agreeing.map { mesh.outcomes[$0]?[id] == .committed }).count > 1 {
        mesh.fail("the regions disagree on \(id)")
      }
      guard isExact, mesh.outcomes[active.name]?[id] != .committed else { continue }
      if job.isCommitConfirmed { mesh.fail("the confirmed commit of \(id) is lost") }
      if job.isWriter, job.commits == true { mesh.fail("the prepared transaction \(id) is lost") }
    }
    let inputs = active.topics[0].visible.map(\.value).sorted()
    for topic in [1, 2, 3] {
      let values = active.topics[topic].visible.map(\.value)
      let outputs = isExact || script != .forcedAndBack ? values.sorted() : Set(values).sorted()
      if outputs != inputs { mesh.fail("topic \(topic) has \(outputs) for \(inputs)") }
    }
    return mesh.failures
  }
}
