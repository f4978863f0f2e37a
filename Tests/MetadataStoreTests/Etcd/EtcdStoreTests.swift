import EventLoops
import Foundation
import Telemetry
import TestSupport
import Testing
import Transport

@testable import MetadataStore

@Suite(.mostlyWaiting, .enabled(if: EtcdServer.program != nil, "etcd is not installed")) struct EtcdStoreTests {
  private func open(
    _ ports: [Int], operationTimeout: Duration = .seconds(20), attemptTimeout: Duration = .seconds(1)
  ) async throws -> EtcdStore {
    var configuration = EtcdConfiguration(endpoints: ports.map { .init(host: "127.0.0.1", port: $0) })
    configuration.operationTimeout = operationTimeout
    configuration.attemptTimeout = attemptTimeout
    return try await EtcdStore.open(configuration, logger: Logger(label: "test"))
  }

  private func closing(_ store: EtcdStore, _ body: (EtcdStore) async throws -> Void) async throws {
    do {
      try await body(store)
    } catch {
      try? await store.close()
      throw error
    }
    try await store.close()
  }

  @Test func conforms() async throws {
    try await EtcdServer.with { server in
      try await closing(try await open([server.port])) { store in
        try await MetadataStoreConformance(store: store, root: "/conformance/1").all()
      }
    }
  }

  @Test func readsAtOnceEachGetTheirOwnAnswerAndSeeTheWriteBefore() async throws {
    try await EtcdServer.with { server in
      try await closing(try await open([server.port])) { store in
        try await withThrowingTaskGroup(of: Void.self) { group in
          for number in 0...UInt8.max {
            group.addTask {
              #expect(try await store.get("/\(number)/k") == nil)
              try await store.put("/\(number)/k", [number])
              #expect(try await store.list(prefix: "/\(number)/").map(\.value) == [[number]])
            }
          }
          try await group.waitForAll()
        }
      }
    }
  }

  @Test(arguments: [128, 2]) func changesShareTransactionsIfEtcdAllowsIt(_ mostOperations: Int) async throws {
    try await EtcdServer.with(flags: ["--max-txn-ops", "\(mostOperations)"]) { server in
      try await closing(try await open([server.port], operationTimeout: .seconds(120))) { store in
        let conformance = MetadataStoreConformance(store: store, root: "/shared")
        let versions = try await conformance.concurrentChangesHaveTheirOwnOutcomes()
        #expect((Set(versions).count < versions.count) == (mostOperations > 2))
      }
    }
  }

  @Test func rejectedTransactionsLeaveNoMarkersBehind() async throws {
    try await EtcdServer.with(flags: ["--max-txn-ops", "2"]) { server in
      try await closing(try await open([server.port])) { store in
        let transaction = MetadataTransaction(["/a", "/b"].map { .init(key: $0, value: [], expected: .any) })
        for _ in 0..<5 {
          await #expect(throws: MetadataError.self) { try await store.commit(transaction) }
          try await store.put("/c", [])
        }
        let configuration = EtcdConfiguration(endpoints: [.init(host: "127.0.0.1", port: server.port)])
        let prefix = EtcdKeys(root: configuration.root).sessions
        var markers = EtcdRangeRequest()
        (markers.key, markers.rangeEnd) = (Data(prefix), Data(prefix + [255]))
        let client = try EtcdClient(configuration)
        #expect(try await client.call(.range, markers).kvs.count == 1)
        await client.close()
      }
    }
  }

  @Test func sharedTransactionsAreMadeOnceWhenAnswersAreLost() async throws {
    try await EtcdServer.with { server in
      let relay = try await TCPRelay.start(to: server.port)
      try await closing(try await open([relay.port], operationTimeout: .seconds(120))) { store in
        try await withThrowingTaskGroup(of: Void.self) { group in
          for writer in 0..<24 {
            group.addTask {
              // Some keys have two writers, so that conditions fail too.
              for round in 0..<6 {
                try await store.update("/counters/\(writer % 20)") { [($0?.value.first ?? 0) + 1] }
                if writer % 6 == round { try await relay.reset() }
              }
            }
          }
          try await group.waitForAll()
        }
        for key in 0..<20 { #expect(try await store.get("/counters/\(key)")?.value == [key < 4 ? 12 : 6]) }
      }
      try await relay.stop()
    }
  }

  @Test func processesThatTakeManyNumbersAtOnceGetDifferentOnes() async throws {
    try await EtcdServer.with { server in
      try await closing(try await open([server.port])) { first in
        try await closing(try await open([server.port])) { second in
          let numbers = try await withThrowingTaskGroup(of: [Int64].self) { group in
            for caller in 0..<100 {
              group.addTask {
                let (one, other) = caller % 2 == 0 ? (first, second) : (second, first)
                let pair = [try await one.nextSequence("s"), try await other.nextSequence("s")]
                #expect(pair[0] < pair[1])
                return pair
              }
            }
            return try await group.reduce(into: [Int64]()) { $0 += $1 }
          }
          #expect(Set(numbers).count == 200)
          let next = try await first.nextSequence("s")
          #expect(numbers.allSatisfy { $0 < next })
        }
      }
    }
  }

  @Test func aProcessThatEndsDoesNotWaitForAServerThatIsGone() async throws {
    try await EtcdServer.with { server in
      try await closing(try await open([server.port], operationTimeout: .seconds(60))) { store in
        server.stop()
        store.giveUp(after: .milliseconds(100))
        let begun = ContinuousClock.now
        await #expect(throws: MetadataError.self) { try await store.put("/k", []) }
        #expect(ContinuousClock.now - begun < .seconds(20))
      }
    }
  }

  @Test func aTaskThatWasCancelledGivesItsLeaseBack() async throws {
    try await EtcdServer.with { server in
      try await closing(try await open([server.port])) { store in
        let lease = try await store.grantLease(ttl: .seconds(60))
        try await store.put("/leased", [1], expected: .absent, lease: lease)
        let task = Task {
          while !Task.isCancelled { await Task.yield() }
          try await lease.revoke()
        }
        task.cancel()
        try await task.value
        #expect(try await store.get("/leased") == nil)
      }
    }
  }

  @Test func aKilledServerLosesNothingAndStopsNobody() async throws {
    try await EtcdServer.with { server in
      try await closing(try await open([server.port])) { store in
        let lease = try await store.grantLease(ttl: .seconds(30))
        try await store.put("/leased", [1], expected: .absent, lease: lease)
        let stream = try await store.watch(prefix: "/k/")
        // Writers go on while the server is killed twice: each counts what it was told.
        let writers = (0..<4).map { writer in
          Task { () -> Int in
            var version: MetadataVersion?
            for round in 1...40 {
              let expected = version.map { ExpectedVersion.exactly($0) } ?? .absent
              version = try await store.put("/k/\(writer)", [UInt8(round)], expected: expected)
            }
            return 40
          }
        }
        for _ in 0..<2 {
          try await Task.sleep(for: .milliseconds(60))
          server.stop()
          try server.launch()
        }
        for writer in writers { #expect(try await writer.value == 40) }
        try await store.put("/k/last", [])
        // Each change exactly once, in order.
        var seen: [String: Int] = [:]
        var last = MetadataVersion(rawValue: 0)
        var versions: [String: MetadataVersion] = [:]
        for await event in stream {
          #expect(event.version >= last && versions[event.key] != event.version)
          (last, versions[event.key]) = (event.version, event.version)
          if event.key == "/k/last" { break }
          seen[event.key, default: 0] += 1
        }
        #expect(seen == ["/k/0": 40, "/k/1": 40, "/k/2": 40, "/k/3": 40])
        #expect(!lease.isExpired)
        #expect(try await store.get("/leased")?.value == [1])
        try await lease.revoke()
        #expect(try await store.get("/leased") == nil)
      }
    }
  }

  @Test func speaksTLSWithCertificatesOnBothSides() async throws {
    try await TemporaryDirectory.with { directory in
      let authority = try CertificateAuthority()
      let files = try authority.issueFiles(
        name: "member", directory: directory.path, commonName: "localhost", dnsNames: ["localhost"],
        ipAddresses: ["127.0.0.1"])
      let roots = directory.file("roots.pem")
      try Data(authority.certificatePEM.utf8).write(to: URL(fileURLWithPath: roots))
      let flags = [
        "--cert-file", files.certificateFile, "--key-file", files.privateKeyFile, "--client-cert-auth",
        "--trusted-ca-file", roots,
      ]
      try await EtcdServer.with(tls: flags) { server in
        var configuration = EtcdConfiguration(endpoints: [.init(host: "127.0.0.1", port: server.port)])
        var tls = EtcdConfiguration.TLS()
        tls.trustCertsFilePath = roots
        configuration.tls = tls
        configuration.operationTimeout = .milliseconds(500)
        let stranger = configuration
        await #expect(throws: MetadataError.self) {
          _ = try await EtcdStore.open(stranger, logger: Logger(label: "test"))
        }
        (tls.certificateFilePath, tls.keyFilePath) = (files.certificateFile, files.privateKeyFile)
        configuration.tls = tls
        configuration.operationTimeout = .seconds(20)
        try await closing(try await EtcdStore.open(configuration, logger: Logger(label: "test"))) { store in
          try await store.put("/a", [1])
          #expect(try await store.get("/a")?.value == [1])
        }
      }
    }
  }

  private final class Reloads: LogHandler {
    let count = NIOLockedValueBox(0)
    func log(_ entry: Logger.Entry) {
      if entry.message == "reloaded etcd certificates" { count.withLockedValue { $0 += 1 } }
    }
  }

  @Test func renewedCertificatesAreShownToANewServer() async throws {
    try await TemporaryDirectory.with { directory in
      let roots = directory.file("roots.pem")
      func issue() throws -> (certificateFile: String, privateKeyFile: String) {
        let authority = try CertificateAuthority()
        try Data(authority.certificatePEM.utf8).write(to: URL(fileURLWithPath: roots))
        return try authority.issueFiles(
          name: "member", directory: directory.path, commonName: "member", dnsNames: ["localhost"],
          ipAddresses: ["127.0.0.1"])
      }
      let files = try issue()
      let flags = [
        "--cert-file", files.certificateFile, "--key-file", files.privateKeyFile, "--client-cert-auth",
        "--trusted-ca-file", roots,
      ]
      try await EtcdServer.with(tls: flags) { server in
        var configuration = try EtcdConfiguration(url: "etcd:https://127.0.0.1:\(server.port)")
        configuration.tls?.trustCertsFilePath = roots
        configuration.tls?.certificateFilePath = files.certificateFile
        configuration.tls?.keyFilePath = files.privateKeyFile
        configuration.operationTimeout = .seconds(300)
        configuration.upkeepInterval = .milliseconds(50)
        // A compaction is always due, and waits for the server meanwhile.
        configuration.historyAge = .milliseconds(120)
        let reloads = Reloads()
        let logger = Logger(label: "test", factory: { _ in reloads })
        try await closing(try await EtcdStore.open(configuration, logger: logger)) { store in
          try await store.put("/a", [1])
          server.stop()
          for _ in 0..<2 {
            let before = reloads.count.withLockedValue { $0 }
            _ = try issue()
            await eventually(within: .seconds(200)) { reloads.count.withLockedValue { $0 } > before }
          }
          try server.launch()
          #expect(try await store.get("/a")?.value == [1])
        }
      }
    }
  }

  @Test func lostAnswersAreFoundOut() async throws {
    try await EtcdServer.with { server in
      let relay = try await TCPRelay.start(to: server.port)
      try await closing(try await open([relay.port], attemptTimeout: .milliseconds(400))) { store in
        let breaking = Task {
          while !Task.isCancelled {
            try? await Task.sleep(for: .milliseconds(45))
            try? await relay.reset()
          }
        }
        // Were a lost answer taken for a failure, or a change repeated, a number would be missing or counted twice.
        var expected: UInt8 = 0
        for _ in 0..<15 {
          expected += 1
          try await store.update("/counter") { [($0?.value.first ?? 0) + 1] }
        }
        breaking.cancel()
        await breaking.value
        #expect(try await store.get("/counter")?.value == [expected])
      }
      try await relay.stop()
    }
  }

  @Test func aLostConnectionEndsALeaseInTime() async throws {
    try await EtcdServer.with { server in
      let relay = try await TCPRelay.start(to: server.port)
      let other = try await open([server.port])
      try await closing(try await open([relay.port], attemptTimeout: .milliseconds(300))) { store in
        let lease = try await store.grantLease(ttl: .seconds(2))
        try await store.put("/mine", [], expected: .absent, lease: lease)
        try await relay.setSilent(true)
        let started = ContinuousClock.now
        for await _ in lease.expired {}
        #expect(ContinuousClock.now - started < .seconds(4))
        // Nobody else sees the key gone before its holder knows.
        await eventually { try await other.get("/mine") == nil }
        await #expect(throws: MetadataError.leaseExpired) {
          try await store.put("/mine", [], expected: .absent, lease: lease)
        }
        try await relay.setSilent(false)
        try await relay.reset()
        let next = try await store.grantLease(ttl: .seconds(2))
        try await store.put("/mine", [], expected: .absent, lease: next)
        withExtendedLifetime(next) {}
      }
      try await other.close()
      try await relay.stop()
    }
  }

  @Test func anotherMemberIsAskedWhenOneIsSilent() async throws {
    try await EtcdServer.with { server in
      let relay = try await TCPRelay.start(to: server.port)
      try await closing(try await open([relay.port, server.port], attemptTimeout: .milliseconds(300))) { store in
        let stream = try await store.watch(prefix: "/")
        try await store.put("/a", [1])
        try await relay.setSilent(true)
        #expect(try await store.get("/a")?.value == [1])
        try await store.put("/b", [2])
        try await relay.reset()
        try await relay.setRefusing(true)
        var keys: [String] = []
        for await event in stream {
          keys.append(event.key)
          if event.key == "/b" { break }
        }
        #expect(keys == ["/a", "/b"])
      }
      try await relay.stop()
    }
  }

  @Test func compactionEndsAWatchThatMissedSomething() async throws {
    try await EtcdServer.with { server in
      let relay = try await TCPRelay.start(to: server.port)
      let other = try await open([server.port])
      try await closing(try await open([relay.port], attemptTimeout: .milliseconds(300))) { store in
        let stream = try await store.watch(prefix: "/w/")
        try await relay.setRefusing(true)
        try await relay.reset()
        var version = MetadataVersion(rawValue: 0)
        for round in 0..<5 { version = try await other.put("/w/a", [UInt8(round)]) }
        try await other.compact(version)
        try await relay.setRefusing(false)
        var events = 0
        for await _ in stream { events += 1 }
        #expect(events == 0)
        // Then one watches and lists again.
        let again = try await store.watch(prefix: "/w/")
        #expect(try await store.list(prefix: "/w/").map(\.value) == [[4]])
        try await other.put("/w/b", [])
        for await event in again {
          #expect(event.key == "/w/b")
          break
        }
      }
      try await other.close()
      try await relay.stop()
    }
  }

  @Test func anEtcdThatWasRestoredIsReadAnewAndGivesNoNumberAgain() async throws {
    try await EtcdServer.with { server in
      try await closing(try await open([server.port])) { store in
        try await store.put("/a", [0])
        #expect(try await store.nextSequence("s") == 1)
        server.stop()
        try server.save()
        try server.launch()
        for round in 1...10 { try await store.put("/a", [UInt8(round)]) }
        for number in Int64(2)...5 { #expect(try await store.nextSequence("s") == number) }
        let stream = try await store.watch(prefix: "/a")
        #expect(store.restorations == 0)
        server.stop()
        try server.restore()
        try server.launch()
        #expect(try await store.get("/a")?.value == [0])
        #expect(store.restorations == 1)
        for await _ in stream {}
        #expect(try await store.nextSequence("s") == 6)
        #expect(store.restorations == 1)
        let again = try await store.watch(prefix: "/a")
        try await store.put("/a", [11])
        for await event in again {
          #expect(event.key == "/a")
          break
        }
      }
    }
  }

  @Test func historyIsForgotten() async throws {
    try await EtcdServer.with { server in
      var configuration = EtcdConfiguration(endpoints: [.init(host: "127.0.0.1", port: server.port)])
      configuration.operationTimeout = .seconds(20)
      configuration.historyAge = .zero
      configuration.upkeepInterval = .milliseconds(20)
      try await closing(try await EtcdStore.open(configuration, logger: Logger(label: "test"))) { store in
        var version = try await store.put("/a", [1])
        let first = version
        for _ in 0..<5 { version = try await store.put("/a", [1]) }
        // Who asks for what came then is told that it is gone.
        let client = try EtcdClient(configuration)
        var create = EtcdWatchCreateRequest()
        create.key = EtcdKeys(root: configuration.root).record("/a")
        create.startRevision = first.rawValue
        var request = EtcdWatchRequest()
        request.requestUnion = .createRequest(create)
        let asked = request
        await eventually {
          let isGone = NIOLockedValueBox(false)
          try await client.stream(.watch, asked, timeout: .seconds(5)) { answer in
            isGone.withLockedValue { $0 = answer.compactRevision != 0 }
            return answer.created && !answer.canceled
          }
          return isGone.withLockedValue { $0 }
        }
        await client.close()
        #expect(try await store.get("/a")?.version == version)
      }
    }
  }

  @Test func aFullEtcdSaysSoAndStillDeletes() async throws {
    try await EtcdServer.with(flags: ["--quota-backend-bytes", "\(4 << 20)"]) { server in
      try await closing(try await open([server.port])) { store in
        let kept = try await store.put("/kept", [1])
        var reason = ""
        for round in 0..<20 where reason.isEmpty {
          do {
            try await store.put("/big/\(round)", [UInt8](repeating: 7, count: 1 << 20))
          } catch {
            reason = "\(error)"
          }
        }
        #expect(reason.contains("etcd is full") && reason.contains("docs/guides/etcd.md"))
        try await store.delete("/big/0")
        #expect(try await store.get("/big/0") == nil)
        await #expect(throws: MetadataError.versionMismatch(key: "/kept")) {
          try await store.delete("/kept", expected: .exactly(MetadataVersion(rawValue: kept.rawValue + 1)))
        }
        try await store.delete("/kept", expected: .exactly(kept))
        #expect(try await store.get("/kept") == nil)
      }
      // One that begins now has no markers at all.
      try await closing(try await open([server.port])) { store in
        try await store.delete("/big/1")
        #expect(try await store.get("/big/1") == nil)
      }
    }
  }

  @Test func withoutAServerCallsEndInTimeAndSaySo() async throws {
    try await EtcdServer.with { server in
      // It is up when this returns. A busy disk can take longer for a write than the next store waits.
      try await closing(try await open([server.port])) { store in _ = try await store.put("/a", [1]) }
      try await closing(
        try await open([server.port], operationTimeout: .seconds(1), attemptTimeout: .milliseconds(300))
      ) {
        store in
        server.stop()
        await #expect(throws: MetadataError.self) { try await store.get("/a") }
        await #expect(throws: MetadataError.self) { try await store.put("/a", [2]) }
        await #expect(throws: MetadataError.self) { _ = try await store.watch(prefix: "/") }
        await #expect(throws: MetadataError.self) {
          _ = try await self.open([server.port], operationTimeout: .milliseconds(300))
        }
      }
    }
  }

  @Test func closingEndsEverything() async throws {
    try await EtcdServer.with { server in
      let other = try await open([server.port])
      let store = try await open([server.port])
      let stream = try await store.watch(prefix: "/")
      let lease = try await store.grantLease(ttl: .seconds(60))
      try await store.put("/leased", [], expected: .any, lease: lease)
      try await store.close()
      try await store.close()
      #expect(lease.isExpired)
      for await event in stream { #expect(event.key == "/leased") }
      await #expect(throws: MetadataError.closed) { try await store.get("/a") }
      await #expect(throws: MetadataError.closed) { try await store.put("/a", []) }
      await #expect(throws: MetadataError.closed) { _ = try await store.watch(prefix: "/") }
      #expect(try await other.get("/leased") == nil)
      try await other.close()
    }
  }
}
