import AdminClient
import Catalog
import Verification

/// The regions and topics of one verification.
package struct VerifyMesh: Sendable {
  private let namespace: NamespaceName
  private let topic: TopicName?
  private let excluded: Set<String>
  private let maximumTopics: Int
  private var regions: [String: VerifyRegion] = [:]
  /// Why a region did not answer, by its name or else its address.
  private var failures: [String: String] = [:]
  /// Those of the failures that affect the verdict even if no topic needs the region.
  private var required: Set<String> = []

  /// Asks the endpoints in parallel, and then the regions that they know.
  /// - Parameters:
  ///   - requiresAll: whether each endpoint must answer, even one that does not seem to share the namespace.
  ///   - find: the endpoint of a region, given its name and the admin URL that its peers have for it.
  package init(
    _ endpoints: [RegionEndpoint], requiresAll: Bool, namespace: NamespaceName, topic: TopicName?,
    excluding excluded: Set<String> = [], maximumTopics: Int = .max, timeout: Duration,
    find: (String, String?) throws -> RegionEndpoint?
  ) async throws {
    (self.namespace, self.topic, self.excluded, self.maximumTopics) = (namespace, topic, excluded, maximumTopics)
    try await connect(endpoints.filter { !excluded.contains($0.name ?? "") }, timeout: timeout)
    if requiresAll || regions.isEmpty { required = Set(failures.keys) }
    var sought: Set<String> = excluded.union(failures.keys)
    while true {
      let known: Set<String> = Set(regions.values.flatMap(\.listing.clusters))
      let names: [String] = known.subtracting(sought).subtracting(regions.keys).sorted()
      guard !names.isEmpty else { break }
      sought.formUnion(names)
      var next: [RegionEndpoint] = []
      for name in names {
        do { next += try find(name, urls(of: name).first).map { [$0] } ?? [] } catch { failures[name] = "\(error)" }
      }
      try await connect(next, timeout: timeout)
    }
    required.subtract(excluded.flatMap(urls))
  }

  /// - Parameter configure: sets the options of the run.
  package func verify(
    bytesPerSecond: Int = Verifier.defaultBytesPerSecond, _ configure: (inout Verifier) -> Void
  ) async throws -> VerifyReport {
    var verifier: Verifier = Verifier(sites: regions, bytesPerSecond: bytesPerSecond)
    verifier.excluded = excluded
    verifier.absence = { failure(of: $0) }
    configure(&verifier)
    let (topics, omissions): ([TopicName], [VerifyReport.Omission]) = extent
    return try await verifier.verify(topics, omissions: omissions)
  }

  /// The topics to compare, and what is already known not to be compared.
  package var extent: (topics: [TopicName], omissions: [VerifyReport.Omission]) {
    let listings: [VerifyListing] = regions.values.map(\.listing)
    let topics: [TopicName] = Set(listings.flatMap(\.topics)).filter { $0.namespace == namespace }.sorted()
    // Such a region can have topics that no other region lists.
    let peers: [String] = listings.flatMap { $0.destinations ?? [] } + regions.values.flatMap(\.sources)
    let absent: Set<String> = Set(peers).subtracting(regions.keys).subtracting(excluded)
    var omissions: [VerifyReport.Omission] = absent.union(required.subtracting(absent.flatMap(urls))).map {
      .init(region: $0, reason: failure(of: $0))
    }
    if topics.isEmpty, !regions.isEmpty {
      let lacking: String =
        listings.allSatisfy { $0.destinations == nil }
        ? "the namespace \(namespace)" : topic.map { "the topic \($0)" } ?? "a persistent topic in \(namespace)"
      omissions.append(.init(region: nil, reason: "none of the responding regions has \(lacking)"))
    }
    return (topics, omissions)
  }

  private func urls(of name: String) -> [String] {
    regions.sorted { $0.key < $1.key }.flatMap { $0.value.adminURLs[name] ?? [] }
  }

  private func failure(of name: String) -> String {
    ([name] + urls(of: name)).compactMap { failures[$0] }.first
      ?? "no context or address of this region answered; add one with `meridian context add` or --admin-url"
  }

  private mutating func connect(_ endpoints: [RegionEndpoint], timeout: Duration) async throws {
    let answers: [Result<VerifyRegion, any Error>] = await endpoints.results(atOnce: endpoints.count) {
      [namespace, topic, maximumTopics] in
      try await VerifyRegion($0, namespace, topic: topic, maximumTopics: maximumTopics, timeout: timeout)
    }
    for (endpoint, answer) in zip(endpoints, answers) {
      switch answer {
      case .failure(let error): failures[endpoint.name ?? endpoint.adminURL] = "\(error)"
      case .success(let region):
        let origin: MessageOrigin = region.listing.origin
        if regions[origin.region] == nil, !excluded.contains(origin.region) { regions[origin.region] = region }
        guard let twin = regions[origin.region], twin.listing.origin != origin else { continue }
        throw MeshError(
          "\(twin.endpoint.adminURL) and \(endpoint.adminURL) are different regions named \(origin.region): "
            + "select the regions with --context")
      }
    }
  }
}
