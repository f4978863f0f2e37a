import AdminClient
import Backup
import Bytes
import Catalog
import EventLoops
import MeshOperations

/// A new region with another name, which gets nothing but restores. Its methods advance the time.
final class RescueRegion: @unchecked Sendable {
  private struct Schema: Decodable { let data: String }
  private struct Partitions: Decodable { let partitions: Int }

  private let mesh: TopicSimulation
  private var restores: Int = 0

  init(_ stage: Stage) throws {
    mesh = TopicSimulation(.rescue(stage.dice), stage)
    (mesh.history.hasApplications, mesh.history.watchesBookies) = (false, false)
    try mesh.start()
  }

  private var stage: Stage { mesh.stage }
  private var region: RegionLife { mesh.regions[0] }

  func verify(_ promise: BackupWatch.Promise) throws {
    let series: SeriesStore = try Vault(stage, objects: promise.objects).bucket().series(promise.status.series)
    try Operator(mesh).attempt("verify a backup") { _ in
      let problems: [String] = try await SeriesVerification.run(SeriesReader(series)).problems
      guard problems.isEmpty else { throw Violation("R22: verify as of \(Stage.show(promise.atMs)) finds \(problems)") }
    }.get()
  }

  func restore(_ promise: BackupWatch.Promise, atMs: Int64) throws -> Restored {
    restores += 1
    let namespace = NamespaceName(unchecked: "rescued", "copy-\(restores)")
    let bucket: BackupBucket = try Vault(stage, objects: promise.objects).bucket()
    var request = RestoreRequest()
    (request.series, request.atMs, request.into) = (promise.status.series, atMs, namespace)
    request.omitsRestricted = true
    // The search for damage must not change what an intact backup restores.
    request.skipsDamaged = restores.isMultiple(of: 3)
    let isDisturbed: Bool = stage.dice.percent(40)
    var failure: String? = try run(request, from: bucket, isDisturbed: isDisturbed)
    for _ in 0..<(isDisturbed ? 5 : 0) where failure != nil && !Self.findsNothing(failure) {
      try stage.wait(.seconds(1))
      // The command can be killed after its last request.
      if isOpen(namespace) { return try read(namespace) }
      stage.tally.note(backup: .resumption)
      failure = try run(request, from: bucket, isDisturbed: false)
    }
    if Self.findsNothing(failure) {
      // The next restore must not meet a broker that was killed for this one.
      if isDisturbed { try stage.wait(.seconds(3)) }
      return Restored(logs: [])
    }
    if let failure { throw Violation("fails: \(failure)") }
    return try read(namespace)
  }

  /// A time without topics is refused. The checks decide whether that is true.
  private static func findsNothing(_ failure: String?) -> Bool {
    failure?.contains(" was deleted at ") == true
  }

  private func isOpen(_ namespace: NamespaceName) -> Bool {
    guard let policies = region.brokers[0].core?.broker.policies.cachedPolicies(for: namespace) else { return false }
    return policies.restore == nil
  }

  /// Returns why the command has failed.
  private func run(_ request: RestoreRequest, from bucket: BackupBucket, isDisturbed: Bool) throws -> String? {
    let machine = Machine("restore", in: region.name, region.internet)
    let failure = NIOLockedValueBox<String?>("killed")
    machine.run { [self] in
      do {
        let operation = try RestoreOperation(request, from: bucket, to: client(), on: machine.process.any())
        let plan: RestorePlan = try await operation.plan()
        guard plan.losses.isEmpty else { throw Violation("skips \(plan.losses)") }
        _ = try await operation.run(plan) { _ in }
        failure.withLockedValue { $0 = nil }
      } catch {
        stage.note("BACKUP the restore fails: \(error)")
        failure.withLockedValue { $0 = "\(error)" }
      }
      machine.crash()
    }
    if isDisturbed { stage.after(stage.microseconds(5000...80_000)) { self.disturb(machine) } }
    try stage.run(atMost: .seconds(120)) { machine.isDead ? nil : "R22: a restore hangs" }
    return failure.withLockedValue { $0 }
  }

  private func disturb(_ command: Machine) {
    let killsCommand: Bool = stage.dice.percent(65)
    stage.note("FAULT the restore's \(killsCommand ? "command" : "broker") is killed")
    if killsCommand { command.crash() } else { stage.dice.pick(region.brokers).crash(for: .milliseconds(200)) }
  }

  private func read(_ namespace: NamespaceName) throws -> Restored {
    // What a restore reports as complete must be durable.
    if stage.dice.percent(15) { for broker in region.brokers { broker.crash(for: .milliseconds(200)) } }
    // A bundle can move between the load and the read.
    for _ in 0..<5 {
      guard let logs = try load(namespace).map(OneThread.init) else { continue }
      return try ask { OneThread(try await Self.describe(logs.value, $0)) }.value
    }
    throw Violation("cannot be read")
  }

  private func load(_ namespace: NamespaceName) throws -> [Chronicle.Log]? {
    let names: [String] = try ask { admin in
      let names: [String] = try await admin.get("/admin/v2/persistent/\(namespace)")
      for name in names { _ = try await admin.text(AdminClient.path(of: TopicName(name)) + "/lastMessageId") }
      return names
    }
    let chronicle = Chronicle(of: namespace, in: region)
    var isComplete: Bool { chronicle.logs.count == names.count && chronicle.logs.allSatisfy(\.wasReadToEnd) }
    try stage.wait(.seconds(3)) {
      chronicle.look()
      return isComplete
    }
    return isComplete ? chronicle.logs : nil
  }

  private static func describe(_ logs: [Chronicle.Log], _ admin: AdminClient) async throws -> Restored {
    var restored = Restored(logs: logs)
    for log in logs {
      let topic: TopicName = log.name.partitionedTopic
      let answer: Partitions = try await admin.get(AdminClient.path(of: topic) + "/partitions")
      restored.partitions[topic.localName] = answer.partitions
      for version in Set(log.messages.compactMap(\.content.schemaVersion)) where version.readableBytes > 0 {
        let number: Int64 = version.readableBytesView.reduce(0) { $0 << 8 | Int64($1) }
        let schema: Schema = try await admin.get(
          "/admin/v2/schemas/\(topic.namespace)/\(topic.localName)/schema/\(number)")
        restored.schemas[topic.localName, default: [:]][version] = schema.data
      }
    }
    return restored
  }

  private func ask<Value: Sendable>(_ body: @escaping @Sendable (AdminClient) async throws -> Value) throws -> Value {
    try Operator(mesh).complete("read the restored namespace") { _ in try await body(self.client()) }
  }

  private func client() throws -> AdminClient {
    try AdminClient(url: mesh.shape.adminURL(of: region.name), timeout: .seconds(5))
  }
}
