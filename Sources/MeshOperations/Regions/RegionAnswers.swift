import AdminClient

/// The first answer of a region to an operation: which region it is, and which others the operation needs.
protocol RegionAnswer: Sendable {
  associatedtype Incarnation: Equatable

  var client: RegionClient { get }
  var incarnation: Incarnation { get }
  var peers: [String] { get }
  /// The admin URLs that it knows for other regions.
  var adminURLs: [String: [String]] { get }
}

/// What all regions of a ``RegionSet`` answered to one question.
struct RegionAnswers<Answer: RegionAnswer>: Sendable {
  /// Makes the client of the region once its name is known.
  typealias Connect = (_ name: String) throws -> RegionClient

  /// One for each region, in the order in which they were found.
  private(set) var all: [Answer] = []
  /// Why a region did not answer, by its name or else its address.
  private(set) var failures: [String: String] = [:]

  /// Asks the selected regions in parallel, and then their peers.
  /// - Parameter timeout: for each call of `ask`. Later calls get more time.
  init(
    _ regions: RegionSet, for purpose: RegionClient.Purpose, excluding excluded: Set<String> = [], timeout: Duration,
    ask: @escaping @Sendable (AdminClient, Connect) async throws -> Answer
  ) async throws {
    var next: [RegionEndpoint] = regions.selected.filter { !excluded.contains($0.name ?? "") }
    var sought: Set<String> = excluded
    while !next.isEmpty {
      let results: [Result<Answer, any Error>] = await next.results(atOnce: next.count) { endpoint in
        let probe: AdminClient = try AdminClient(
          url: endpoint.adminURL, as: endpoint.identity, timeout: timeout, group: regions.group)
        defer { probe.close() }
        return try await ask(probe) {
          try RegionClient(endpoint, named: $0, for: purpose, timeout: timeout, group: regions.group)
        }
      }
      for (endpoint, result) in zip(next, results) {
        switch result {
        case .failure(let error): failures[endpoint.label] = "\(error)"
        case .success(let answer): if !excluded.contains(answer.client.name) { try add(answer) }
        }
      }
      next = []
      for answer in all {
        for name in answer.peers where self[name] == nil && failures[name] == nil && sought.insert(name).inserted {
          let url: String? = answer.adminURLs[name]?.first ?? urls(of: name).first
          do {
            if let endpoint = try regions.peer(named: name, at: url) { next.append(endpoint) }
          } catch let error where purpose == .verify {
            // A failover stops instead: it must not treat a region as lost because its context is damaged.
            failures[name] = "\(error)"
          }
        }
      }
    }
  }

  subscript(name: String) -> Answer? { all.first { $0.client.name == name } }

  func urls(of name: String) -> [String] { all.flatMap { $0.adminURLs[name] ?? [] } }

  /// Nil if no address of the region was tried.
  func failure(of name: String) -> String? { ([name] + urls(of: name)).compactMap { failures[$0] }.first }

  private mutating func add(_ answer: Answer) throws(MeshError) {
    guard let twin = self[answer.client.name] else { return all.append(answer) }
    guard twin.incarnation != answer.incarnation else { return }
    throw MeshError(
      "\(twin.client.endpoint.adminURL) and \(answer.client.endpoint.adminURL) are different regions named "
        + "\(answer.client.name): select the regions with --context")
  }
}

extension RegionEndpoint {
  /// What to call a region that has not reported its name.
  var label: String { name ?? adminURL }
}
