import Bytes
import Catalog
import EventLoops
import Failover
import LogModel

/// What the last forced failover of a namespace left behind: what `meridian failover divergence --json` prints.
package struct FailoverDivergence: Encodable, Sendable {
  package struct Region: Encodable, Sendable {
    package let name: String
    package var topics: [TopicDivergence]?
    /// Why its topics are unknown.
    package var problem: String?
  }

  private enum CodingKeys: CodingKey {
    case namespace, active, lateMessages, regions, voidTransactions, openTransactions, hasUnlistedTransactions,
      transactionProblem
  }

  package let namespace: NamespaceName
  package let active: String?
  /// Nil if the last failover left nothing behind.
  package var lateMessages: NamespaceHome.LateMessages?
  package private(set) var regions: [Region] = []
  /// Nil if there are none.
  package private(set) var voidTransactions: [DivergentTransaction]?
  /// The IDs of those with entries after the cut that the active region has not decided yet. Nil if there are none.
  package private(set) var openTransactions: [String]?
  /// True if the active region has more verdicts than it lists.
  package private(set) var hasUnlistedTransactions: Bool?
  /// Why the active region's verdicts are unknown.
  package private(set) var transactionProblem: String?
  /// The topics of each lost region that has answered, including those that have only transactions.
  private var scanned: [(region: String, topics: [TopicDivergence])] = []
  private var verdicts: TransactionVerdicts = .init()

  /// Whether every region has answered.
  package var isKnown: Bool { transactionProblem == nil && regions.allSatisfy { $0.problem == nil } }

  /// - Parameter onProgress: gets a lost region, and the number of its topics that have been checked.
  package init(
    of namespace: NamespaceName, in mesh: FailoverMesh,
    onProgress: @escaping @Sendable (String, Int) -> Void = { _, _ in }
  ) async throws {
    let survey = try await mesh.survey(of: namespace)
    let home = survey.home
    (self.namespace, active, lateMessages) = (namespace, home.region, home.takeover?.lateMessages)
    guard let active, let takeover = home.takeover else {
      // A region that does not answer may have taken over.
      regions = survey.unreachable.sorted { $0.key < $1.key }.map { Region(name: $0.key, problem: $0.value) }
      return
    }
    let successor: RegionClient = try mesh.region(active).client
    for name in takeover.regions {
      do {
        let region = try mesh.region(name).client
        try await fence(region, home)
        var scan: DivergenceScan = DivergenceScan(
          namespace, epoch: home.epoch, active: successor, lost: region, lister: region)
        scan.onProgress = { onProgress(name, $0) }
        let topics: [TopicDivergence] =
          if let found = try await scan.run() { found } else { try await listAtOnce(in: region, cutBy: successor) }
        let sorted: [TopicDivergence] = topics.sorted { $0.topic < $1.topic }
        scanned.append((name, sorted))
        var listed: [TopicDivergence] = sorted.filter(\.hasMessages)
        for index in listed.indices { listed[index].transactions = nil }
        regions.append(Region(name: name, topics: listed))
      } catch {
        regions.append(Region(name: name, problem: "\(error)"))
      }
    }
    if survey.states[active]?.hasTransactions == true {
      var request: DivergenceRequest = DivergenceRequest(epoch: home.epoch, topics: [])
      request.wantsVerdicts = true
      do { verdicts = try await successor.answer(request, in: namespace)?.verdicts ?? verdicts } catch {
        transactionProblem = "\(error)"
      }
    }
    let void: [DivergentTransaction] = DivergentTransaction.all(verdicts, scanned.flatMap(\.topics))
    hasUnlistedTransactions = verdicts.isPartial
    if !void.isEmpty { voidTransactions = void }
    let cut: [String] = scanned.flatMap(\.topics).flatMap { $0.transactions ?? [] }.map(\.id)
    let open: Set<String> = Set(verdicts.open).intersection(cut).subtracting(void.map(\.id))
    if !open.isEmpty { openTransactions = open.sorted() }
  }

  /// Reads the entries page by page: first those of void transactions, and then the late messages, each in stored order.
  package func read(
    in mesh: FailoverMesh, _ take: (_ region: String, _ topic: String, [DivergencePage.Entry]) throws -> Void
  ) async throws {
    let committed: Set<String> = Set((voidTransactions ?? []).filter { $0.wasCommitted == true }.map(\.id))
    let done: [Name: Set<String>] = try await readVoid(committed: committed, in: mesh, take)
    for (region, topics) in scanned {
      for topic in topics {
        // An earlier release gives these only among its late messages.
        let committed: Set<String> = committed.subtracting(done[Name(topic.topic)] ?? [])
        let wanted: [TopicDivergence.Transaction] = (topic.transactions ?? []).filter { committed.contains($0.id) }
        guard topic.hasMessages || !wanted.isEmpty else { continue }
        let starts: [Position] = wanted.compactMap(\.first).map {
          Position(ledgerID: $0.ledgerID, entryID: max(0, $0.entryID) - 1)
        }
        var next: Position? = (starts + [topic.cut]).min()
        while let after = next {
          let page: DivergencePage = try await mesh.region(region).client.get(
            AdminPath.failover(namespace, "divergence", "entries"), query: ["topic": topic.topic, "after": "\(after)"])
          try take(
            region, topic.topic,
            page.entries.filter { $0.transaction.map(committed.contains) ?? ($0.position > topic.cut) })
          next = page.next
          if let next, next <= after { throw MeshError("\(region) repeated a page of \(topic.topic)") }
        }
      }
    }
  }

  /// Returns the transactions that it has read of each topic.
  private func readVoid(
    committed: Set<String>, in mesh: FailoverMesh, _ take: (String, String, [DivergencePage.Entry]) throws -> Void
  ) async throws -> [Name: Set<String>] {
    var (wanted, read): ([Name: Set<String>], [Name: Set<String>]) = ([:], [:])
    for void in voidTransactions ?? [] {
      for topic in void.topics { wanted[Name(topic), default: []].insert(void.id) }
    }
    for (topic, ids) in wanted.sorted(by: { $0.key < $1.key }) {
      let reader = VoidReader(of: try TopicName(topic.text)) { try await mesh.region($0).client.voidPage($1) }
      var sources: [(region: String, transactions: Set<String>)] = scanned.map { ($0.region, ids) }
      // A lost region of any release gives all of a committed transaction, and the active region has only a part.
      let arrived: Set<String> = ids.subtracting(committed).filter {
        verdicts.void[$0]?.topics.contains(topic.text) == true
      }
      if let active { sources.append((active, arrived)) }
      try await reader.read(from: sources) { region, entries in
        read[topic, default: []].formUnion(entries.compactMap(\.transaction))
        try take(region, topic.text, entries)
      }
    }
    return read
  }

  /// For a release that cannot answer in batches.
  private func listAtOnce(in region: RegionClient, cutBy active: RegionClient) async throws -> [TopicDivergence] {
    let cuts: [FailoverCut] = try await active.get(AdminPath.failover(namespace, "cuts"))
    return try await region.post(AdminPath.failover(namespace, "divergence"), cuts)
  }

  /// A region that is still cut off from the others has not heard of the failover, and its divergence would keep growing.
  private func fence(_ region: RegionClient, _ home: NamespaceHome) async throws {
    let deadline = NIODeadline.now() + .seconds(10)
    while let reason = try await region.settle(home, of: namespace).pending.first {
      guard .now() < deadline else { throw MeshError("\(region.name) is not fenced yet: \(reason)") }
      try await pause(for: .milliseconds(100))
    }
  }
}
