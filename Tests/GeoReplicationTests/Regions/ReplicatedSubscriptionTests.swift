import Catalog
import EventLoops
import PulsarWire
import Statistics
import TestSupport
import Testing
import TopicLog

@testable import Broker
@testable import Subscriptions
@testable import Topics

private typealias Copy = SubscriptionCopy

private func withCopies(_ body: (Copy, Copy) async throws -> Void) async throws {
  try await GeoPair.with { pair in try await body(Copy(pair.us), Copy(pair.eu)) }
}

extension SubscriptionCopy {
  /// Returns when the topic has applied the list.
  fileprivate func replicate(to regions: [String]) async throws {
    let clusters: [String] = regions.isEmpty ? [region.name] : regions
    try await region.policies.updateNamespace(name.namespace) { $0.replicationClusters = clusters }
    await eventually {
      try await topic.onLoop { (topic: Topic) -> Bool in
        let hasRegions: Bool? = topic.subscriptions["s"]?.replica?.reporter.hasRegions
        return hasRegions != regions.isEmpty
      }
    }
  }
}

@Suite(.oneCore, .serialized) struct ReplicatedSubscriptionTests {
  @Test(.virtualTime) func holesAndBatchesOfBothOriginsFollowInBothDirections() async throws {
    try await withCopies { us, eu in
      try await us.subscribe()
      for _ in 0..<3 { for copy in [us, eu] { try await copy.producer.send(1) } }
      for copy in [us, eu] { await copy.wait(entries: 6) }
      try await us.acknowledge(["us-0", "eu-0", "eu-2"])
      try await us.acknowledge(["us-2"], ackSet: [0b10])
      await eventually { try await eu.backlog() == ["eu-1", "us-1", "us-2"] }
      try await eu.acknowledge(["us-1"])
      try await eu.acknowledge(["us-2"], ackSet: [0b01])
      for copy in [us, eu] {
        await eventually { try await copy.backlog() == ["eu-1"] }
        await eventually { try await copy.stats()?.staleSeconds == 0 }
        #expect(try await copy.stats()?.problem == nil)
      }
    }
  }

  @Test(.virtualTime) func aLocalMessageIsNotSkippedByAcknowledgementsOrAReset() async throws {
    try await withCopies { us, eu in
      try await us.subscribe()
      try await us.producer.send(3) { if $0.sequenceID == 1 { $0.replicateTo = ["__local__"] } }
      await eventually { try await eu.backlog() == ["us-0", "us-2"] }
      try await eu.acknowledge(["us-0", "us-2"])
      try await eu.flush()
      #expect(try await us.backlog() == ["us-1"])
      try await eu.subscription.seek(to: .latest)
      try await eu.flush()
      await eventually { try await us.backlog() == ["us-1"] }
    }
  }

  @Test(.virtualTime) func aSubscriberAtLatestInTheStandbyGetsTheBacklogAndWipesNothing() async throws {
    try await withCopies { us, eu in
      try await us.subscribe(isReplicated: false)
      try await us.producer.send(3)
      await eu.wait(entries: 3)
      try await us.acknowledge(["us-0"])
      try await eu.subscribe(at: .latest)
      await eventually { try await eu.backlog() == ["us-1", "us-2"] }
      try await eu.flush()
      #expect(try await us.backlog() == ["us-1", "us-2"])
    }
  }

  @Test(.virtualTime) func existingSubscriptionsKeepTheirPositionsAndADifferenceIsReported() async throws {
    try await withCopies { us, eu in
      try await us.subscribe(isReplicated: false)
      try await us.producer.send(2)
      await eu.wait(entries: 2)
      try await eu.subscribe(at: .latest, isReplicated: false)
      try await us.region.broker.subscriptions.setReplicated(true, subscription: "s", on: us.name)
      for copy in [us, eu] { try await copy.flush() }
      #expect(try await us.backlog() == ["us-0", "us-1"])
      #expect(try await us.stats()?.wouldSkip == true)
      try await us.acknowledge(["us-0", "us-1"])
      #expect(try await us.stats()?.wouldSkip == false)
    }
  }

  @Test(.virtualTime, arguments: ["us", "eu"]) func aCopyThatStartsAfterTrimmedMessagesIsReported(origin: String)
    async throws
  {
    try await GeoMesh.with(["us-eu"]) { mesh in
      let us = try Copy(mesh["us"])
      try await mesh["eu"].policies.updateNamespace(mesh.namespace) { $0.retentionPolicies = nil }
      try await us.subscribe(isReplicated: false)
      try await Copy(mesh[origin]).producer.send(2)
      await us.wait(entries: 2)
      await eventually { await mesh.link(from: "us", to: "eu")?.behindMessages == 0 }
      try await mesh.kill("eu")
      try await mesh.restart("eu")
      let eu = try Copy(mesh["eu"])
      await eventually {
        try await eu.topic.log.trim()
        return try await eu.topic.onLoop { $0.log.trimmedThrough > .earliest }
      }
      try await us.region.broker.subscriptions.setReplicated(true, subscription: "s", on: us.name)
      await eventually { try await us.stats()?.wouldSkip == true }
    }
  }

  @Test(.virtualTime) func aSkipTravelsButExpiryAndEvictionDoNot() async throws {
    try await withCopies { us, eu in
      try await us.subscribe()
      try await us.producer.send(4)
      await eu.wait(entries: 4)
      try await us.subscription.expireMessages(through: us.position("us-0"), isExcluded: false)
      let subscription = try await us.subscription
      let second = try await us.position("us-1")
      #expect(await subscription.eventLoop.perform { subscription.evict(through: second) } == 1)
      try await us.subscription.skip(1)
      try await us.flush()
      #expect(try await eu.backlog() == ["us-0", "us-1", "us-3"])
    }
  }

  @Test(.virtualTime) func aSeekAndADeletionDuringAnOutageAreNotUndone() async throws {
    try await withCopies { us, eu in
      try await us.subscribe()
      try await us.producer.send(3)
      await eventually { try await eu.backlog().count == 3 }
      try await eu.acknowledge(["us-0", "us-1", "us-2"])
      try await eu.flush()
      try await eu.region.stop()
      try await us.subscription.seek(to: us.position("us-1"))
      try await eu.region.start()
      await eventually { try await eu.backlog() == ["us-1", "us-2"] }
      try await eu.flush()
      #expect(try await us.backlog() == ["us-1", "us-2"])

      try await eu.region.stop()
      try await us.topic.subscriptions.delete("s", force: false)
      try await us.region.stop()
      for copy in [eu, us] { try await copy.region.start() }
      await eventually { try await eu.topic.onLoop { $0.subscriptions.isEmpty } }
      try await us.subscribe(at: .latest)
      try await us.producer.send(1)
      await eventually { try await eu.backlog() == ["us-3"] }
    }
  }

  @Test(.virtualTime, arguments: ["delete", "clear", "skip", "reset", "clear and rewind"])
  func whatASeparatedRegionDiscardsStaysInTheOther(action: String) async throws {
    try await withCopies { us, eu in
      try await us.subscribe()
      try await us.producer.send(3)
      await eventually { try await eu.backlog().count == 3 }
      for copy in [us, eu] { try await copy.replicate(to: []) }
      switch action {
      case "delete": try await eu.topic.subscriptions.delete("s", force: false)
      case "skip": try await eu.subscription.skip(2)
      case "reset": try await eu.subscription.seek(to: .latest)
      default: try await eu.subscription.skipAll()
      }
      if action == "clear and rewind" { try await eu.subscription.seek(to: eu.position("us-2")) }
      for copy in [us, eu] { try await copy.replicate(to: ["us", "eu"]) }
      if action == "delete" { await eventually { try await eu.backlog().count == 3 } }
      for copy in [eu, us] { try await copy.flush() }
      #expect(try await us.backlog() == ["us-0", "us-1", "us-2"])
      await eventually { try await us.stats()?.wouldSkip == (action != "delete") }
    }
  }

  @Test(.virtualTime) func aRegionThatReturnsDoesNotUndoARewind() async throws {
    try await withCopies { us, eu in
      try await us.subscribe()
      try await us.producer.send(3)
      await eu.wait(entries: 3)
      try await us.acknowledge(["us-0", "us-1"])
      try await us.flush()
      for copy in [us, eu] { try await copy.replicate(to: []) }
      try await us.subscription.seek(to: us.position("us-1"))
      for copy in [us, eu] { try await copy.replicate(to: ["us", "eu"]) }
      await eventually { try await eu.backlog() == ["us-1", "us-2"] }
      try await eu.flush()
      #expect(try await us.backlog() == ["us-1", "us-2"])
    }
  }

  @Test(.virtualTime, arguments: [true, false]) func aRegionThatReturnsDoesNotUndoAReplay(isFlagged: Bool) async throws
  {
    try await withCopies { us, eu in
      try await us.subscribe()
      try await us.producer.send(3)
      await eu.wait(entries: 3)
      try await us.acknowledge(["us-0", "us-1"])
      try await us.flush()
      for copy in [us, eu] { try await copy.replicate(to: []) }
      try await us.topic.subscriptions.delete("s", force: false)
      try await us.subscribe(isReplicated: isFlagged)
      if !isFlagged { try await us.region.broker.subscriptions.setReplicated(true, subscription: "s", on: us.name) }
      for copy in [us, eu] { try await copy.replicate(to: ["us", "eu"]) }
      await eventually { try await eu.backlog().count == 3 }
      try await eu.flush()
      #expect(try await us.backlog() == ["us-0", "us-1", "us-2"])
    }
  }

  @Test(.virtualTime) func aSubscriptionWithAConsumerOutlivesItsDeletionElsewhere() async throws {
    try await withCopies { us, eu in
      try await us.subscribe()
      try await us.producer.send(2)
      try await us.acknowledge(["us-0"])
      try await us.flush()
      _ = try await us.connect()
      try await eu.topic.subscriptions.delete("s", force: false)
      await eventually { try await eu.backlog() == ["us-1"] }
      #expect(try await us.backlog() == ["us-1"])
    }
  }

  @Test func otherRegionsCannotAddSubscriptionsWithoutLimit() throws {
    try SubscriptionSync.requireRoomForCopy(among: 9_999, in: "us")
    #expect(throws: BrokerError.self) { try SubscriptionSync.requireRoomForCopy(among: 10_000, in: "us") }
  }

  @Test(.virtualTime) func aDeniedRegionAcknowledgesOnlyItsOwnMessages() async throws {
    try await withCopies { us, eu in
      try await eu.region.policies.updateNamespace(eu.name.namespace) { $0.residencyDeny = ["us"] }
      try await us.subscribe()
      try await us.producer.send(2)
      await eventually { try await eu.backlog() == ["us-0", "us-1"] }
      try await eu.producer.send(1)
      try await us.acknowledge(["us-0"])
      await eventually { try await eu.backlog() == ["eu-0", "us-1"] }
      let (own, subscription) = (try await eu.position("eu-0"), try await eu.subscription)
      let reports: [SubscriptionReport] = try await eu.topic.onLoop { _ in
        let replica = try #require(subscription.replica)
        var acknowledging = SubscriptionReport.Progress(generation: replica.generation, start: [:])
        acknowledging.acknowledged.insert(replica.index.local, after: .earliest, through: own)
        let skipping = SubscriptionReport.Progress(generation: replica.generation, start: [replica.index.local: own])
        return [
          SubscriptionReport("s", .progress(acknowledging)), SubscriptionReport("s", .progress(skipping)),
          SubscriptionReport("s", .deleted(epoch: WallClock.nowMs() + 60_000)),
        ]
      }
      for report in reports {
        await eventually {
          let replies = try await eu.topic.subscriptionSync.receive([report], from: "us")
          guard case .refused(let reason)? = replies.first else { return false }
          return reason.contains("a residency rule of eu denies us")
        }
      }
      #expect(try await eu.backlog() == ["eu-0", "us-1"])
    }
  }

  @Test(.virtualTime) func anAcknowledgementThatOvertakesItsMessageIsKept() async throws {
    try await withCopies { us, eu in
      try await us.subscribe()
      try await us.producer.send(1)
      await eventually { try await eu.backlog() == ["us-0"] }
      let (first, subscription) = (try await us.position("us-0"), try await us.subscription)
      let report = try await us.topic.onLoop { _ in
        let replica = try #require(subscription.replica)
        var progress = SubscriptionReport.Progress(generation: replica.generation, start: [:])
        progress.acknowledged.insert(replica.index.local, after: first, through: first.advanced(by: 1))
        return SubscriptionReport("s", .progress(progress))
      }
      _ = try await eu.topic.subscriptionSync.receive([report], from: "ap")
      try await eu.region.stop()
      try await eu.region.start()
      try await us.producer.send(2)
      for copy in [eu, us] { await eventually { try await copy.backlog() == ["us-0", "us-2"] } }
    }
  }

  @Test(.virtualTime) func holesMadeWhileReplicationIsOffArriveInSeveralReports() async throws {
    try await GeoPair.with(
      configureEU: { $0.maxMessageSize = 8192 },
      body: { pair in
        let (us, eu) = (try Copy(pair.us), try Copy(pair.eu))
        try await us.subscribe()
        try await us.flush()
        try await eu.region.broker.subscriptions.setReplicated(false, subscription: "s", on: eu.name)
        try await us.producer.send(8000)
        try await us.acknowledge(Set(stride(from: 0, to: 8000, by: 2).map { "us-\($0)" }))
        await eventually { try await us.stats()?.problem?.contains("turned off in eu") == true }
        await eu.wait(entries: 8000)
        #expect(try await eu.backlog().count == 8000)
        try await eu.region.broker.subscriptions.setReplicated(true, subscription: "s", on: eu.name)
        try await us.flush()
        let backlogs = [try await us.backlog(), try await eu.backlog()]
        #expect(backlogs[0].count == 4000 && backlogs[0] == backlogs[1])
      })
  }
}
