import Catalog

/// What two members lack for their link. A link that works keeps its addresses and CAs, unless the file names another
/// address: the flags that it was joined with are unknown, and a CA may be in the middle of a rotation.
struct LinkSurvey: Sendable {
  /// Nil if a join would change nothing.
  let join: JoinPlan?
  /// Why an existing link does not work.
  let faults: [String]

  init(_ pair: [RegionClient], declared: [MeshSpec.Member]) async throws {
    var (known, faults): ([JoiningRegion], [String]) = ([], [])
    var (records, works): ([ClusterData?], [Bool]) = ([nil, nil], [false, false])
    for (own, other) in [(0, 1), (1, 0)] {
      let record: ClusterData? = try await pair[own].find(AdminPath.pulsar(["clusters", pair[other].name]))
      guard record?.isJoined == true else { continue }
      var found: [String]
      do { found = try await RegionJoiner.faults(from: pair[own], to: pair[other].name, namespaces: []) } catch {
        found = ["\(error)"]
      }
      (records[own], works[own]) = (record, found.isEmpty)
      faults += found.map { "\(pair[own].name) cannot reach \(pair[other].name): \($0)" }
    }
    let wanted: [MeshSpec.Member?] = pair.map { client in declared.first { $0.name == client.name } }
    for (own, other) in [(0, 1), (1, 0)] {
      var region: JoiningRegion = try await RegionJoiner(regions: pair, namespaces: []).read(
        pair[own], listener: wanted[own]?.listener ?? records[other]?.listenerName)
      region.linkURL = wanted[own]?.linkURL
      if let record = records[own], wanted[other]?.linkURL ?? record.brokerServiceUrlTls == record.brokerServiceUrlTls,
        wanted[other]?.listener ?? record.listenerName == record.listenerName,
        works[own] || region.peers[pair[other].name]?.discovered == nil
      {
        region.preserved = works[own] && works[other] ? .addressesAndTrust : .addresses
      }
      known.append(region)
    }
    let plan: JoinPlan = try JoinPlan(known, namespaces: [])
    join = plan.linkChanges.allSatisfy(\.isDetail) ? nil : plan
    self.faults = faults
  }
}
