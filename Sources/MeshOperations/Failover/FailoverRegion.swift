import AdminClient
import Catalog
import EventLoops
import Failover
import MeshHealth

/// What one region reported when a failover command started.
package struct FailoverRegion: RegionAnswer {
  let client: RegionClient
  /// What the region knew about the mesh.
  let reports: MeshReports
  /// Its namespaces that are replicated or have failed over.
  let listed: [FailoverState]

  package var name: String { client.name }
  var incarnation: OriginID { reports.local.origin }
  var adminURLs: [String: [String]] { reports.adminUrls }
  var peers: [String] {
    contacts.map(\.origin.region) + listed.flatMap { $0.peers + ($0.home.takeover?.regions ?? []) }
  }

  /// The last contact with each region that is still joined, sorted by region.
  var contacts: [SourceContact] {
    Dictionary(grouping: reports.local.contacts, by: \.origin.region).filter { reports.adminUrls[$0.key] != nil }
      .sorted { $0.key < $1.key }.compactMap { _, all in all.max { $0.heardAtMs < $1.heardAtMs } }
  }

  init(asking probe: AdminClient, _ connect: (String) throws -> RegionClient) async throws {
    do throws(AdminClientError) {
      listed = try await probe.get(AdminPath.meridian(["failover"]))
      reports = try await probe.get(AdminPath.meridian(["mesh", "reports"]))
    } catch {
      guard error.status == 404 else { throw RegionClient.Purpose.failover.failure(error) }
      throw MeshError("\(probe.url) does not support failover: upgrade its brokers")
    }
    client = try connect(reports.local.region)
  }

  func facts(of namespace: NamespaceName, to target: String) async throws -> FailoverFacts {
    try await client.get(AdminPath.failover(namespace, "facts"), query: ["to": target])
  }

  /// Asks again while the region is checking its unloaded topics, unless that makes no progress for `patience`.
  func checkedFacts(
    of namespace: NamespaceName, to target: String, patience: Duration, onWait: (String) -> Void
  ) async throws -> FailoverFacts {
    var deadline: ProgressDeadline = ProgressDeadline(TimeAmount(patience), now: .now())
    var interval: Duration = .milliseconds(100)
    while true {
      let facts: FailoverFacts = try await facts(of: namespace, to: target)
      guard let left = facts.uncheckedTopics, !deadline.hasPassed(remaining: left, now: .now()) else { return facts }
      onWait(left > 0 ? "\(left) unloaded topics left in \(name)" : "\(name) is listing its topics")
      try await pause(for: interval)
      // Each request uses the loaded topics, which are unloaded only after a second without use.
      interval = min(interval * 2, .milliseconds(2500))
    }
  }
}

extension FailoverState {
  /// The Meridian regions that it replicates to, or that its record mentions.
  var peers: [String] {
    let named: [String?] = [home.region, home.transition?.to]
    return destinations.filter { !pulsarClusters.contains($0) } + named.compactMap { $0 }
  }
}

extension RegionClient: FailoverSite {
  package var refill: (any RefillSite)? { self }

  package func state(of namespace: NamespaceName) async throws -> FailoverState {
    try await get(AdminPath.failover(namespace))
  }

  package func decide(_ decision: FailoverDecision, of namespace: NamespaceName) async throws -> FailoverState {
    try await post(AdminPath.failover(namespace, "decide"), decision)
  }

  package func settle(_ home: NamespaceHome, of namespace: NamespaceName) async throws -> FailoverState {
    try await post(AdminPath.failover(namespace, "settle"), home)
  }

  package func discardHeld(of namespace: NamespaceName) async throws -> FailoverState {
    try await post(AdminPath.failover(namespace, "discard"))
  }

  package func obey(_ order: AutoFailoverOrder, in namespace: NamespaceName) async throws -> AutoFailoverAnswer {
    try await post(AdminPath.failover(namespace, "auto"), order)
  }

  package func sendSchemas(_ request: SchemaPreparation, of namespace: NamespaceName) async throws -> Bool {
    let answer: SchemaPreparation.Answer? = try await postIfKnown(AdminPath.failover(namespace, "schemas"), request)
    return answer?.isDone ?? true
  }

  package func savedWatermarks(of topics: [TopicName], in namespace: NamespaceName) async throws -> [SavedWatermarks] {
    try await postIfKnown(AdminPath.failover(namespace, "watermarks"), topics) ?? []
  }

  package func series(_ call: SeriesCall, in namespace: NamespaceName) async throws -> SeriesAnswer {
    let answer: SeriesAnswer? = try await postIfKnown(AdminPath.failover(namespace, "series"), call)
    guard let answer else { throw MeshError("it does not support shared message IDs: upgrade its brokers") }
    return answer
  }

  /// Nil if the region's release has no such route.
  private func postIfKnown<Value: Decodable>(_ path: String, _ request: some Encodable) async throws -> Value? {
    let body: [UInt8] = try PolicyJSON.encode(request)
    let reply: [UInt8]
    do throws(AdminClientError) { reply = try await client.send("POST", path, body: body).body } catch {
      guard error.status == 404 || error.status == 405 else { throw failure(error) }
      return nil
    }
    let value: Value = try decode(reply)
    return value
  }
}

extension RegionClient: DivergenceSite {
  package func answer(_ request: DivergenceRequest, in namespace: NamespaceName) async throws -> DivergenceAnswer? {
    try await postIfKnown(AdminPath.failover(namespace, "divergence", "batch"), request)
  }

  func voidPage(_ query: VoidQuery) async throws -> VoidPage? {
    try await postIfKnown(AdminPath.failover(query.topic.namespace, "divergence", "void"), query)
  }
}

/// A region that did not answer when the command started. It is not asked again, so that it delays no step.
struct AbsentRegion: FailoverSite {
  let error: MeshError
  let refill: (any RefillSite)? = nil

  func state(of namespace: NamespaceName) throws -> FailoverState { throw error }
  func decide(_ decision: FailoverDecision, of namespace: NamespaceName) throws -> FailoverState { throw error }
  func settle(_ home: NamespaceHome, of namespace: NamespaceName) throws -> FailoverState { throw error }
  func discardHeld(of namespace: NamespaceName) throws -> FailoverState { throw error }
}
