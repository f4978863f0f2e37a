import EventLoops
import MetadataStore
import TestSupport
import Testing
import Topics

@testable import Broker
@testable import Catalog
@testable import Election

@Suite(.oneCore, .virtualTime) struct RegionElectorTests {
  /// The regions us and eu, and the witness ap, which replicates nothing.
  private func withVoters(_ body: (GeoMesh) async throws -> Void) async throws {
    try await GeoMesh.with(
      GeoMesh.triangle, relays: false, namespace: { $0.replicationClusters = ["eu", "us"] },
      broker: { $0.isWitness = $0.clusterName == "ap" }, body: body)
  }

  private func enable(_ mesh: GeoMesh, in voters: [String] = ["ap", "eu", "us"]) async throws {
    for voter in voters {
      let decision = try await mesh[voter].broker.elector.command(.enable(.first()), in: mesh.namespace)
      #expect(decision == .enabled(holder: "us"))
    }
  }

  private func hasLease(_ name: String, _ mesh: GeoMesh) -> Bool {
    mesh[name].broker.elector.view?.leases.permit(for: "\(mesh.namespace)", at: .now()) != nil
  }

  private func awaitBackers(_ mesh: GeoMesh) async {
    await eventually {
      let state = try await mesh["us"].broker.elector.state(of: mesh.namespace)
      return state?.silentVoters == [] && hasLease("us", mesh)
    }
  }

  @Test func aRegionWithoutVotesRunsNoElectorAndWritesNothing() async throws {
    try await withVoters { mesh in
      try await pause(for: .seconds(12))
      let broker = mesh["us"].broker
      #expect(try await broker.elector.state(of: mesh.namespace) == nil)
      #expect(try await broker.elector.states().isEmpty)
      #expect(broker.elector.view == nil)
      let keys = try await broker.context.metadata.keys(prefix: "/")
      #expect(!keys.contains { $0.hasPrefix("/failover-") || $0.contains("healthcheck") })
    }
  }

  @Test func theLeaseLapsesOnlyWithoutBothVotersAndReturnsWithTheLinks() async throws {
    try await withVoters { mesh in
      // Nobody is elected meanwhile, because the standby has no vote.
      try await enable(mesh, in: ["ap", "us"])
      await eventually { hasLease("us", mesh) }
      // A change of policies closes the links that nobody needs.
      try await mesh.update { $0.deduplicationEnabled = false }
      try await mesh.cut("us", "eu", silently: true)
      let end = NIODeadline.now() + .seconds(12)
      while .now() < end {
        try #require(hasLease("us", mesh))
        try await pause(for: .milliseconds(100))
      }
      #expect(mesh["us"].broker.elector.view?.silentVoters == ["eu"])
      try await mesh.cut("us", "ap", silently: true)
      await eventually(within: .seconds(9)) { !hasLease("us", mesh) }
      try await pause(for: .seconds(20))
      try await mesh.heal("us", "ap")
      await eventually(within: .seconds(8)) { hasLease("us", mesh) }
    }
  }

  @Test func votesAndDecisionsSurviveARestartAndGoWithForget() async throws {
    try await withVoters { mesh in
      try await enable(mesh)
      await awaitBackers(mesh)
      try await mesh.restart("us")
      await awaitBackers(mesh)
      let elector = mesh["us"].broker.elector
      #expect(try await elector.state(of: mesh.namespace)?.decisions.first?.kind == "enabled")
      #expect(try await elector.command(.forget, in: mesh.namespace) == .refused(.stillEnabled))
      let off = NamespaceMandate.first(mode: .off).policy
      #expect(try await elector.command(.configure(off), in: mesh.namespace) == .configured(off))
      await eventually {
        mesh.regions.allSatisfy { $0.broker.votes.vote(of: mesh.namespace)?.mandate.isDisabled == true }
      }
      for region in mesh.regions {
        #expect(try await region.broker.elector.command(.forget, in: mesh.namespace) == .forgotten)
        #expect(region.broker.votes.isEmpty)
        await eventually { try await region.broker.context.metadata.keys(prefix: "/failover-").isEmpty }
      }
    }
  }

  @Test func anEmptyWitnessEnrolsAndAnEmptyRegionStaysOut() async throws {
    try await withVoters { mesh in
      try await enable(mesh)
      await awaitBackers(mesh)
      try await mesh.rebuild("ap")
      await eventually { mesh["ap"].broker.elector.decisionCounts["enrolled"] == 1 }
      #expect(mesh["ap"].broker.votes.vote(of: mesh.namespace)?.isLost == false)

      try await mesh.rebuild("eu")
      await eventually { mesh["eu"].broker.votes.vote(of: mesh.namespace)?.isLost == true }
      let elector = mesh["eu"].broker.elector
      let state = try #require(await elector.state(of: mesh.namespace))
      #expect(state.isVoteLost == true && state.needsLease && state.activeRegion == "us")
      await eventually { try await mesh["us"].broker.elector.state(of: mesh.namespace)?.silentVoters == ["eu"] }
      let rival = NamespaceMandate.first(holder: "eu", after: 100)
      #expect(try await elector.command(.enable(rival), in: mesh.namespace) == .refused(.voteLost))

      let off = NamespaceMandate.first(mode: .off).policy
      _ = try await mesh["us"].broker.elector.command(.configure(off), in: mesh.namespace)
      await eventually { try await elector.state(of: mesh.namespace)?.isDisabled == true }
      #expect(try await elector.command(.forget, in: mesh.namespace) == .forgotten)
    }
  }

  @Test func aRestoredOrUnreadableVoteGetsNoLeaseUntilElectionsAreTurnedOff() async throws {
    try await withVoters { mesh in
      let (broker, key) = (mesh["us"].broker, VoteKeys.key(of: mesh.namespace))
      try await broker.context.metadata.put(key, Array("{".utf8))
      let unreadable = try #require(await broker.votes.refresh(mesh.namespace))
      #expect(unreadable.isLost && unreadable.mandate.needsLease)

      let stored = try VoteCoding.encode(NamespaceVote(promised: 3, mandate: .first()))
      let backup = try #require(try VoteCoding.forBackup(stored))
      #expect(try VoteCoding.forBackup(backup) == backup)
      try await broker.context.metadata.put(key, backup)
      try await mesh.restart("us")
      try await enable(mesh, in: ["ap", "eu"])
      await eventually { mesh["eu"].broker.elector.view?.silentVoters == [] }
      #expect(mesh["us"].broker.votes.vote(of: mesh.namespace)?.mandate.needsLease == true)
      #expect(!hasLease("us", mesh))

      let off = NamespaceMandate.first(mode: .off).policy
      #expect(try await mesh["us"].broker.elector.command(.configure(off), in: mesh.namespace).kind == "overruled")
      await eventually {
        mesh.regions.allSatisfy { $0.broker.votes.vote(of: mesh.namespace)?.mandate.isDisabled == true }
      }
    }
  }

  @Test func aFormerLeaderCannotOverwriteAVoteAndItsSuccessorReadsALateOne() async throws {
    try await withVoters { mesh in
      let context = mesh["ap"].broker.context
      let former = VoteWriter(over: [:], metadata: context.metadata, votes: context.votes)
      try await enable(mesh, in: ["ap"])
      let late = NamespaceVote(promised: 100, mandate: .first(mode: .off))
      await #expect(throws: MetadataError.versionMismatch(key: VoteKeys.key(of: mesh.namespace))) {
        try await former.write([mesh.namespace: late])
      }
      let entries = try await context.votes.load()
      try await VoteWriter(over: entries, metadata: context.metadata, votes: context.votes)
        .write([mesh.namespace: late])
      await eventually {
        try await mesh["ap"].broker.elector.command(.enable(.first(after: 50)), in: mesh.namespace)
          == .refused(.oldTerm)
      }
    }
  }

  @Test func nothingFollowsFromAWriteThatEndsAfterTheLeadership() async throws {
    try await withVoters { mesh in
      let (context, loop) = (mesh["ap"].broker.context, testLoops.next())
      let board = ElectorBoard(context: context)
      let links = VoterLinks(context: context, replication: mesh["ap"].broker.replication)
      let runner = try await ElectorRunner(
        .init(context: context, board: board, links: links, loop: loop), leads: { context.votes.isEmpty })
      let error = await #expect(throws: BrokerError.self) {
        try await loop.flatSubmit { runner.obey(.enable(.first()), in: mesh.namespace) }.get()
      }
      #expect(error?.kind == .notReady)
      #expect(!context.votes.isEmpty && board.view == nil && board.decisionCounts.isEmpty)
    }
  }

  @Test func reportsAboutManyNamespacesChangeTheLeasesTogether() async throws {
    try await withVoters { mesh in
      let names = try (0..<50).map { try NamespaceName("public/n\($0)") }
      var mandate = NamespaceMandate.first()
      mandate.policy.continuesAlone = true
      for voter in ["ap", "eu", "us"] {
        for name in names { _ = try await mesh[voter].broker.elector.command(.enable(mandate), in: name) }
      }
      let elector = mesh["us"].broker.elector
      @Sendable func count(awaiting standbys: [String]) -> Int {
        let permits = names.compactMap { elector.view?.leases.permit(for: "\($0)", at: .now()) }
        return permits.count { $0.awaited == standbys && $0.backers.count == 2 }
      }
      // These namespaces replicate nothing, so the region itself never invites their standby.
      await eventually { count(awaiting: []) == names.count }
      let seen = NIOLockedValueBox<Set<Int>>([])
      elector.observeView { seen.withLockedValue { _ = $0.insert(count(awaiting: ["eu"])) } }
      for name in names { await elector.report(.close(standby: "eu"), in: name) }
      await eventually { seen.withLockedValue { $0.contains(names.count) } }
      #expect(seen.withLockedValue { $0.count } <= 3)
    }
  }

  @Test func theWriteCheckNoticesThatTheBookiesAreGone() async throws {
    try await withVoters { mesh in
      let (results, loop) = (NIOLockedValueBox<[Bool]>([]), testLoops.next())
      let check = WriteCheck(loader: mesh["us"].broker.context.loader, loop: loop)
      let task = Task(on: loop) { await check.run { passed, _ in results.withLockedValue { $0.append(passed) } } }
      defer { task.cancel() }
      await eventually { results.withLockedValue { $0 == [true, true] } }
      try await mesh["us"].stopBookies()
      await eventually(within: .seconds(11)) { results.withLockedValue { $0.last == false } }
    }
  }
}
