import Catalog
import MetadataStore

/// What operators have decided about where bundles go.
package struct PlacementRules: Codable, Equatable, Sendable {
  /// Brokers that may fail together. Pulsar's JSON.
  package struct FailureDomain: Codable, Equatable, Sendable {
    package var brokers: [String]
  }

  /// Brokers that are to own nothing, also after a restart.
  package var draining: [String] = []
  package var isolation: [String: IsolationPolicy] = [:]
  package var domains: [String: FailureDomain] = [:]

  init() {}

  init(_ record: MetadataRecord?) throws {
    self = try record?.decoded() ?? PlacementRules()
  }

  package static func read(from metadata: any MetadataStore) async throws -> PlacementRules {
    try await PlacementRules(metadata.get(RegionKeys.rules))
  }

  package static func update(in metadata: any MetadataStore, _ change: (inout PlacementRules) throws -> Void)
    async throws
  {
    try await metadata.update(RegionKeys.rules) { record in
      var rules = try PlacementRules(record)
      try change(&rules)
      return try PolicyJSON.encode(rules)
    }
  }

  package func domain(of broker: String) -> String? { domains.first { $0.value.brokers.contains(broker) }?.key }
}
