import AdminClient
import Catalog
import EventLoops
import MeshHealth
import Statistics

/// Does what findings and interrupted commands tell the operator to do.
final class Remedies: @unchecked Sendable {
  private enum Remedy: Hashable {
    case refill(String)
    case replace(TopicName, String)
    case acceptLoss(of: String)
    case acceptGaps(from: String, to: String)
    case resume(from: String, to: String)
    case rebuild(String)
    case abandonRestore(String)
    case dropTrimmed(TopicName, String)
    case dismissClients, shareIDs, enableElections, restartElections, consumeBacklog, storeAddress, useForeignTopic
    case awaitRetention, enableReplication
  }

  private let sites: Deployment
  private let commands: Commands
  private let repairs: Repairs
  private let workload: Workload
  private var applied: Set<Remedy> = []
  private var adopted: Set<TopicName> = []

  init(_ sites: Deployment, _ commands: Commands, _ repairs: Repairs, _ workload: Workload) {
    (self.sites, self.commands, self.repairs, self.workload) = (sites, commands, repairs, workload)
  }

  /// A command that fails says that it must be repeated, so health need not.
  func finishCommands() async {
    await attempt("cancel the failover") {
      if sites.regions.contains(where: { $0.home(of: .moving).transition != nil }) {
        try await commands.cancelFailover()
      }
    }
    await attempt("add the last region") {
      // A region may still be starting, and health would be OK with two.
      if sites.mix.has(.lateRegion) { try await commands.repeating(for: .seconds(6), repairs.addRegion) }
    }
    await attempt("finish the refills") {
      do { try await repairs.finishRefills() } catch { try await repairs.cancelRefill() }
    }
    await attempt("enable elections") { if !sites.hasElections { try await commands.enableElections() } }
  }

  func apply(to findings: [Finding]) async {
    var chosen: [Remedy] = []
    for options in findings.map(options) {
      if let remedy = options.first(where: { !applied.contains($0) }) ?? options.last, !chosen.contains(remedy) {
        chosen.append(remedy)
      }
    }
    for remedy in chosen {
      sites.stage.note("REMEDY \(remedy)")
      sites.stage.tally.note("remedy \("\(remedy)".prefix { $0 != "(" })")
      applied.insert(remedy)
      await attempt("apply a remedy") {
        do { try await run(remedy) } catch {
          // The refusal asks for it again after another repair.
          if ["first, as `meridian lag` says", "every source has a gap"].contains(where: "\(error)".contains) {
            applied.remove(remedy)
          }
          throw error
        }
      }
    }
  }

  /// In the order in which the finding offers them. Empty if it only says to wait or to investigate.
  private func options(for finding: Finding) -> [Remedy] {
    let (region, target): (String, String) = (finding.subject.region ?? "", finding.subject.to ?? "")
    func says(_ words: String) -> Bool { finding.text.contains(words) || finding.remedy.contains(words) }
    switch finding.code {
    case .loss, .relayedLoss, .blockedRelay: return [.refill(target), .acceptLoss(of: region)]
    case .gap:
      let topics: [TopicName] = finding.items.compactMap {
        try? TopicName(String($0.prefix { $0 != " " })).partitionedTopic
      }
      return (says("--replace") ? topics.map { .replace($0, target) } : []) + [.acceptGaps(from: region, to: target)]
    case .doubt, .discards, .order:
      let named: [TopicName] = workload.topics.filter { topic in
        finding.text.split { $0 == " " || $0 == "," }.contains("\(topic)"[...])
      }
      guard says("--replace") else { return says("replication refill") ? [.refill(region)] : [] }
      let last: [Remedy] = says("rebuild it") ? [.rebuild(region)] : says("catch up") ? [.consumeBacklog] : []
      return named.map { .replace($0.partitionedTopic, region) } + last
    case .pause: return sites.members.filter { says("--to \($0)") }.map { .resume(from: region, to: $0) }
    case .closed, .refill: return [.refill(region)]
    case .restore: return [.abandonRestore(region)]
    case .sharedAddress where says("disagree"): return [.storeAddress]
    case .oneSided: return [.enableReplication]
    case .missingClients: return [.dismissClients]
    case .messageIDs where says("--message-ids shared"):
      let topics: [TopicName] = workload.topics.filter { says("(\($0))") || says("(topic \($0))") }
      // A replaced copy has other ledgers and timestamps, so it can keep what the others have trimmed.
      let wait: [Remedy] = sites.mix.has(.finiteRetention) && says("lacks messages") ? [.awaitRetention] : []
      return topics.flatMap { topic in
        (says("region \(sites.active.name) has not") ? [sites.active] : sites.standbys).map {
          .replace(topic.partitionedTopic, $0.name)
        }
      } + wait + [.shareIDs]
    case .link where says("this region was restored from an older copy"): return [.rebuild(region)]
    // Restored disks can list offloaded ledgers that were trimmed since.
    case _ where says("ledger is missing") && says("failed to read offloaded"):
      return workload.topics.filter { says("topic \($0):") }.map { .dropTrimmed($0, region) }
    case .subscriptions where finding.items.contains { $0.contains("ledger is missing") }:
      return workload.topics.compactMap { topic in
        finding.items.first { $0.contains("of \(topic):") && $0.contains("ledger is missing") }
          .map { .dropTrimmed(topic, $0.contains("failed to prepare") ? region : target) }
      }
    case _ where says("would deliver the output"):
      return sites.members.filter { says("--region \($0) ") }.flatMap { standby in
        workload.topics.filter { says("refill \($0.partitionedTopic) ") }.map { .replace($0.partitionedTopic, standby) }
      }
    case _ where says("Start it empty"): return sites.members.filter { says("\($0) was restored") }.map(Remedy.rebuild)
    case _ where says("auto disable"): return [.restartElections]
    case _ where says("auto enable"): return [.enableElections]
    case _ where says("would skip"): return [.consumeBacklog]
    // A restore can remove an unused topic, which only an active region creates again.
    case _ where says("not following") && workload.topics.contains(Mix.foreignTopic): return [.useForeignTopic]
    default: return []
    }
  }

  private func run(_ remedy: Remedy) async throws {
    switch remedy {
    case .refill(let region): try await repairs.refill(region)
    case .replace(let topic, let region):
      // Its refusal asks for that.
      if sites.mix.has(.protection) { try await commands.set("protection", to: NamespaceProtection?.none, in: region) }
      try await repairs.replace(topic, in: region)
    case .acceptLoss(let region): try await commands.acceptLoss(of: region)
    case .acceptGaps(let from, let to): try await commands.acceptGaps(from: from, to: to)
    case .resume(let from, let to): try await commands.setPaused(false, from: from, to: to)
    case .rebuild(let region): try await repairs.rebuild(sites.region(region))
    case .abandonRestore(let region): try await commands.abandonRestore(in: region)
    case .dropTrimmed(let topic, let region):
      let query: [String: String] = [
        "topic": "\(topic)", "subscription": "adopted-\(sites.stage.nowMs)", "allow_loss": "true",
      ]
      do {
        try await commands.send("PUT", "/api/v1/ledger/adopt", query: query, in: region)
      } catch let error as AdminClientError where "\(error)".contains("from the other regions instead") {
        // The deletion would wait for a backup that cannot read the copy. Its error says so, but after this client's timeout.
        if sites.mix.has(.backups) { try await commands.set("backup", to: BackupPolicy?.none, in: region) }
        try await run(.replace(topic.partitionedTopic, region))
        return try await repairs.setUp(region)
      }
      try await commands.send("PUT", AdminClient.path(of: topic) + "/unload", in: region)
    case .enableReplication: try await commands.enableReplication(of: Mix.namespace)
    case .dismissClients: try await commands.dismissClients()
    case .shareIDs: try await commands.failOver(to: sites.active.name, sharesIDs: true)
    case .awaitRetention:
      // Only whole ledgers are trimmed, and brokers check the retention every two minutes.
      try await run(.consumeBacklog)
      try await pause(for: TimeAmount.seconds(60 * Int64(Mix.retentionMinutes + 2)))
    case .storeAddress: try await commands.setSharedAddress(isOn: true)
    case .enableElections: try await commands.enableElections()
    case .restartElections:
      try await commands.disableElections()
      try await commands.enableElections()
    case .useForeignTopic: try await workload.reader(of: Mix.foreignTopic).consume(count: 0)
    case .consumeBacklog:
      for topic in workload.topics {
        try await workload.reader(of: topic).consume(count: .max)
        try await finishAdoption(of: topic)
      }
    }
  }

  /// The manual says to delete its subscription once the recovered messages are consumed, and to expire in a standby those that
  /// the active region has consumed and trimmed.
  private func finishAdoption(of topic: TopicName) async throws {
    let path: String = AdminClient.path(of: topic)
    try await commands.run("finish an adoption in \(topic.localName)") { [self] _ in
      let active: AdminClient = try commands.client(of: sites.active.name)
      let names: [String] = try await active.get(path + "/subscriptions")
      for name in names where name.hasPrefix("adopted-") {
        _ = try await active.delete("\(path)/subscription/\(name)")
        adopted.insert(topic)
      }
      for standby in sites.standbys where adopted.contains(topic) {
        let client: AdminClient = try commands.client(of: standby.name)
        let stats: TopicStats = try await client.get(path + "/stats")
        let copy = stats.subscriptions[Mix.subscription]?.copies?.first {
          $0.wouldSkip && $0.region == sites.active.name
        }
        let last: [Int64] = copy?.problem?.split { $0 == " " || $0 == ":" }.suffix(2).compactMap { Int64($0) } ?? []
        guard last.count == 2 else { continue }
        _ = try await client.post(
          "\(path)/subscription/\(Mix.subscription)/expireMessages", ["ledgerId": last[0], "entryId": last[1]])
      }
    }
  }

  private func attempt(_ what: String, _ body: () async throws -> Void) async {
    do { try await body() } catch { sites.stage.note("OPERATOR failed to \(what): \(error)") }
  }
}
