import AdminClient
import Backup
import Catalog
import EventLoops
import MeshOperations
import Region
import Statistics

/// The manual's procedures for restoring a region's disks, its metadata, or one topic.
struct Restores: Sendable {
  private struct Adoption: Decodable {
    let warnings: [String]
  }

  let sites: Deployment
  let judge: Judge
  let commands: Commands
  let repairs: Repairs
  let workload: Workload

  /// Takes a snapshot of all disks, and returns to it after `age`.
  func restoreDisks(of region: RegionLife, age: TimeAmount) async throws {
    try await repairs.claim(region) {
      let restorers: [() -> Void] =
        region.bookies.map { $0.disk.backUp() } + [region.metadata.backUp(), judge.holdings.backUp(region)]
      try await goBack(region, after: age, by: .restoreDisks) { for restore in restorers { restore() } }
    }
    try await commands.repeating(commands.enableElections)
  }

  func restoreMetadata(of region: RegionLife, age: TimeAmount) async throws {
    try await repairs.claim(region) {
      let dump: MetadataDump = try await commands.run("dump the metadata of \(region.name)") {
        try await MetadataDump(of: MetadataClient(region.metadata, $0.machine))
      }
      try await goBack(region, after: age, by: .restoreMetadata) {
        region.metadata.wipe()
        try await commands.repeating(for: .seconds(120)) {
          try await commands.run("restore the metadata") {
            try await dump.restore(into: MetadataClient(region.metadata, $0.machine))
          }
        }
      }
      // The applications are faster than the operator.
      try await sites.wait(.seconds(10)) { workload.unfinished == nil }
      for topic in workload.topics { try await commands.repeating { try await adopt(topic, in: region) } }
    }
    try await commands.repeating(commands.disableElections)
    try await commands.repeating(commands.enableElections)
  }

  private func adopt(_ topic: TopicName, in region: RegionLife, allowsLoss: Bool = false) async throws {
    do {
      let query: [String: String] = [
        "topic": "\(topic)", "subscription": "adopted-\(sites.stage.nowMs)", "allow_loss": "\(allowsLoss)",
      ]
      let outcome: [UInt8] = try await commands.run("adopt the ledgers of \(topic.localName) in \(region.name)") { _ in
        try await commands.client(of: region.name).send("PUT", "/api/v1/ledger/adopt", query: query, body: nil).body
      }
      sites.stage.tally.note("adoptions")
      try await commands.send("PUT", AdminClient.path(of: topic) + "/unload", in: region.name)
      try await commands.send("GET", AdminClient.path(of: topic) + "/stats", in: region.name)
      let warnings: [String] = try PolicyJSON.decode(Adoption.self, from: outcome, what: "an adoption").warnings
      let passed: [Substring] = warnings.filter { $0.contains("skip the recovered ones") }.flatMap {
        $0.split { $0 == " " || $0 == "," }
      }
      for topic in workload.topics where passed.contains("\(topic)") { workload.restartReaders(of: topic) }
      if warnings.contains(where: { $0.contains("stored twice") }) {
        try await commands.repeating { try await repairs.replace(topic.partitionedTopic, in: region.name) }
      }
    } catch let error as AdminClientError where "\(error)".contains("from the other regions instead") {
      try await repairs.replace(topic.partitionedTopic, in: region.name)
    } catch let error as AdminClientError where error.status == 404 {
      sites.stage.note("OPERATOR finds no orphaned ledger of \(topic.localName)")
    } catch let error as AdminClientError where "\(error)".contains("-partitioned-topic ") {
      let method: String = "\(error)".contains("update-partitioned-topic") ? "POST" : "PUT"
      try await commands.send(
        method, AdminClient.path(of: topic.partitionedTopic) + "/partitions", body: Array("2".utf8), in: region.name)
      try await adopt(topic, in: region, allowsLoss: allowsLoss)
    } catch let error as AdminClientError
      where !allowsLoss && "\(error)".contains("--allow-loss") && !"\(error)".contains("outcome of")
    {
      sites.stage.note("OPERATOR accepts that \(topic.localName) lacks deleted messages, or its view the adopted keys")
      try await adopt(topic, in: region, allowsLoss: true)
    }
  }

  private func goBack(
    _ region: RegionLife, after age: TimeAmount, by operation: Action.Operation, _ restore: () async throws -> Void
  )
    async throws
  {
    let saved: Set<Int> = Set(
      judge.messages.filter { judge.holdings.holds($0, in: region) && $0.transaction?.isSettled != false }.map(\.number)
    )
    try await pause(for: age)
    commands.electionBans += 1
    defer { commands.electionBans -= 1 }
    if operation == .restoreDisks { try await commands.repeating(commands.disableElections) }
    let start: () -> Void = Outage.kill.begin(in: region, of: sites.mesh)
    for proxy in region.guests { proxy.crash() }
    // The leases expire.
    try await pause(for: TimeAmount.milliseconds(2500))
    sites.stage.note("FAULT \(region.name) returns to an earlier state")
    judge.willDamage(judge.messages.filter { !saved.contains($0.number) }, in: region, by: .operation(operation))
    for message in judge.messages { message.isAcknowledgedEverywhere = false }
    try await restore()
    start()
    if region.shape.hasProxies { ProxyHost.start(in: region) }
    try await pause(for: TimeAmount.seconds(2))
  }

  /// Deletes the topic in all regions, and restores it from the active region's backup.
  func restore(_ topic: TopicName) async throws {
    guard !judge.messages(on: topic).isEmpty, workload.stopped.insert(topic).inserted else {
      throw Violation("\(topic) is not in use")
    }
    defer { workload.stopped.remove(topic) }
    guard try await sites.wait(.seconds(10), until: { workload.isIdle(topic) }) else {
      throw Violation("\(topic) is busy")
    }
    let (source, all): (RegionLife, [Promise]) = (sites.active, judge.messages(on: topic))
    let saved: [Promise] = all.filter { $0.lossExcuse == nil && judge.holdings.holds($0, in: source) }
    let status: BackupStatus = try await awaitBackup(in: source.name)
    for region in sites.members where sites.mix.has(.protection) {
      try await commands.set("protection", to: NamespaceProtection?.none, in: region)
    }
    judge.willDamage(all, in: source, by: .operation(.restoreTopic))
    for message in all { message.lossExcuse = .discarded }
    workload.restartReaders(of: topic)
    let subscribed: [TopicReader] = workload.existingReaders(of: topic).filter(\.hasSubscribed)
    for reader in subscribed { reader.hasSubscribed = false }
    let path: String = AdminClient.path(of: topic) + (sites.mix.partitions(of: topic).count > 1 ? "/partitions" : "")
    do {
      try await commands.send("DELETE", path, query: ["force": "true", "allRegions": "true"], in: source.name)
    } catch let refusal as AdminClientError where refusal.status ?? 500 < 500 {
      for message in saved where judge.holdings.holds(message, in: source) { message.lossExcuse = nil }
      for reader in subscribed { reader.hasSubscribed = true }
      throw refusal
    }
    try await commands.repeating(for: .seconds(180)) {
      try await commands.run("restore \(topic.localName)") {
        var request = RestoreRequest()
        (request.series, request.atMs, request.topics) = (status.series, status.windowEndMs, [topic.localName])
        var operation = RestoreOperation(
          request, from: try source.vault.bucket(), to: try commands.client(of: sites.active.name),
          on: $0.machine.process.any())
        operation.retryTime = .seconds(10)
        _ = try await operation.run { _ in }
      }
    }
    for message in saved { message.lossExcuse = nil }
    for reader in subscribed { reader.hasSubscribed = true }
  }

  /// As `backup status --wait`.
  private func awaitBackup(in region: String) async throws -> BackupStatus {
    try await commands.run("wait for the backup") { _ in
      let (client, begunMs): (AdminClient, Int64) = (try commands.client(of: region), sites.stage.nowMs)
      let path: String = "/meridian/v1/namespaces/\(Mix.namespace)/backup"
      for _ in 0..<15 {
        try await client.post(path + "/round")
        let status: BackupStatus = try await client.get(path)
        if let end = status.windowEndMs, max(end, status.unchangedThroughMs ?? end) >= begunMs { return status }
        try await pause(for: TimeAmount.seconds(1))
      }
      throw Violation("the backup does not catch up")
    }
  }
}
