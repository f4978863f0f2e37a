import Catalog

/// One call to a region's admin API that an operation is going to make.
package struct RegionChange: Sendable {
  package var region: String
  /// Such as `new tenant acme in us, eu`.
  package var summary: String
  /// Bookkeeping that accompanies other changes, and is shown only if there are none.
  var isDetail: Bool = false
  var method: String
  /// Percent-encoded.
  var path: String
  var query: [String: String] = [:]
  var body: [UInt8]?

  package var line: String { "\(region): \(summary)" }
  package var writesClusterRecord: Bool { path.hasPrefix(AdminPath.pulsar(["clusters", ""])) }

  init(_ region: String, _ summary: String, _ method: String, _ path: String, _ body: (any Encodable)? = nil) throws {
    (self.region, self.summary, self.method, self.path) = (region, summary, method, path)
    self.body = try body.map { try PolicyJSON.encode($0) }
  }
}

extension [RegionChange] {
  /// Whether one of these changes is worth a line of output.
  package func shows(_ change: RegionChange) -> Bool { !change.isDetail || allSatisfy(\.isDetail) }

  package var steps: [String] { filter(shows).map(\.line) }
}

extension [RegionClient] {
  package func affected(by changes: [RegionChange]) -> [RegionClient] {
    filter { region in changes.contains { $0.region == region.name } }
  }

  /// Makes the changes in order, and reports each one that is done. Throws at the first that a region refuses.
  package func apply(_ changes: [RegionChange], progress: (RegionChange) -> Void) async throws {
    for change in changes {
      try await first { $0.name == change.region }?.send(change)
      progress(change)
    }
  }
}
