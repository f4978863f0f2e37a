import Bytes
import Catalog
import EventLoops
import JSONCoding
import MetadataStore
import Telemetry
import TestSupport
import Testing

@testable import Admin

@Suite(.oneCore) struct ConsoleActionTests {
  private let record = ActionRecord(.verify(.publicDefault, nil), by: Name("caf\u{e9}"), on: "one:8080")

  private func action(_ json: String) throws -> ConsoleAction {
    try ActionFields.action(
      PolicyJSON.decode([String: JSONValue].self, from: Array(json.utf8), what: "action"), in: "us")
  }

  @Test(arguments: [
    (#"{"action":"pause","to":"eu","topic":"","hold":false}"#, "replication pause --to eu --context us"),
    (
      #"{"action":"pause","namespace":"-a/b","reason":"-it's"}"#,
      #"replication pause --reason='-it'\''s' --context us -- -a/b"#
    ),
    (
      #"{"action":"pause","to":"eu","reason":"a\n'"}"#, #"replication pause --to eu --reason $'a\012\047' --context us"#
    ),
    (
      #"{"action":"failover","namespace":"a/b","to":"eu","force":true,"hold":true}"#,
      "failover run a/b --to eu --force --hold"
    ),
  ])
  func theCommandIsQuoted(json: String, command: String) throws {
    #expect(try action(json).command == "meridian " + command)
  }

  @Test(arguments: UInt64(1)...4) func everyAcceptedFieldIsInTheCommand(seed: UInt64) {
    var state = seed
    func next(_ bound: Int) -> Int {
      state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      return Int(state >> 33) % bound
    }
    let names = ["enable", "pause", "resume", "verify", "failover", "cancel", "release"]
    let fields: [(key: String, value: JSONValue, shown: String)] = [
      ("topic", .string("a/b/c"), "a/b/c"), ("to", .string("eu"), "--to eu"), ("from", .string("ap"), " ap"),
      ("regions", .array([.string("eu"), .string("ap")]), "eu,ap"), ("force", .bool(true), "--force"),
      ("hold", .bool(true), "--hold"), ("reason", .string("x y"), "'x y'"), ("retention", .string("1d"), "1d"),
      ("url", .string("x"), "never"), ("to", .integer(1), "never"), ("from", .string("a b"), "never"),
      ("force", .string("false"), "never"),
    ]
    var accepted = 0
    for _ in 0..<500 {
      var body: [String: JSONValue] = ["action": .string(names[next(names.count)]), "namespace": .string("a/b")]
      let chosen = fields.filter { _ in next(6) == 0 }
      for field in chosen { body[field.key] = field.value }
      guard let command = try? ActionFields.action(body, in: "us").command else { continue }
      accepted += 1
      #expect(chosen.allSatisfy { command.contains($0.shown) }, "\(body): \(command)")
    }
    #expect(accepted > 20)
  }

  @Test func onlySilenceWithoutASignOfLifeIsALostRegion() {
    #expect(RegionFault.silent("").obstacle(in: "eu", signOfLife: nil) == nil)
    #expect(RegionFault.silent("").obstacle(in: "eu", signOfLife: "it reports") != nil)
    for fault in [
      RegionFault.failed("TLS"), .denied(status: 401, sentToken: false), .denied(status: 403, sentToken: true),
    ] {
      #expect(fault.obstacle(in: "eu", signOfLife: nil) != nil)
    }
  }

  @Test func aRecordIsBoundedAndBelongsToOneRole() throws {
    var record = record
    let lines = [String](repeating: String(repeating: "x", count: 2000), count: 300) + ["Verdict"]
    record.note(lines)
    record.finish(.succeeded(lines))
    record.abandon()
    #expect(record.status.state == .succeeded && record.status.result?.hasSuffix("Verdict") == true)
    #expect(try PolicyJSON.encode(record).count < 128 << 10)
    #expect(record.wasStarted(by: Name("caf\u{e9}")))
    #expect(!record.wasStarted(by: Name("cafe\u{301}")) && !record.wasStarted(by: nil))
  }

  @Test func fullPoolsAndOldRecordsDoNotDisplaceOtherRuns() async throws {
    try await AdminFixture.run { api in
      let metadata = api.policies.metadata
      let runs = ActionRuns(
        metadata: metadata, loop: MultiThreadedEventLoopGroup.singleton.next(),
        logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
      let gate = MultiThreadedEventLoopGroup.singleton.next().makePromise(of: Void.self)
      let waiting: ActionPlan.Work = { _ in (try? await gate.futureResult.get()) == nil ? .failed([]) : .succeeded([]) }
      func awaitLeases(_ count: Int) async {
        await eventually { try await metadata.keys(prefix: ActionRuns.keys + "running/").count == count }
      }
      let oldest = try await runs.start(record, in: .change, waiting) { _, _ in }
      for _ in 0..<4 {
        _ = try await runs.admitting(to: .tenant) { try await runs.start(record, in: .tenant, waiting) { _, _ in } }
      }
      await #expect(throws: AdminFailure.self) { try await runs.admitting(to: .tenant) {} }
      for _ in 0..<40 {
        _ = try await runs.admitting(to: .change) {
          try await runs.start(record, in: .change, { _ in .failed([]) }, onEnd: { _, _ in })
        }
        await awaitLeases(5)
      }
      #expect(try await metadata.keys(prefix: ActionRuns.keys + "records/").count == ActionRuns.keptRuns + 5)
      #expect(try await runs.record(of: oldest)?.status.state == .running)
      gate.succeed(())
      await awaitLeases(0)
      #expect(try await runs.record(of: oldest)?.status.state == .succeeded)
      try await runs.admitting(to: .tenant) {}
    }
  }
}
