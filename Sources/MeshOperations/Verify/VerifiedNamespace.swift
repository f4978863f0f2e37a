import Catalog
import Verification

/// A namespace in one region, for a comparison with a copy that is not in a region.
package struct VerifiedNamespace: Sendable {
  package let site: any VerifySite
  package let origin: MessageOrigin
  package let topics: [TopicName]

  package init(site: any VerifySite, origin: MessageOrigin, topics: [TopicName]) {
    (self.site, self.origin, self.topics) = (site, origin, topics)
  }

  /// Nil if the region lacks the namespace.
  package init?(_ namespace: NamespaceName, in client: RegionClient) async throws {
    let region: VerifyRegion = try await VerifyRegion(
      asking: client.client, { _ in client }, about: namespace, topic: nil, maximumTopics: .max)
    guard region.listing.destinations != nil else { return nil }
    self.init(site: region, origin: region.listing.origin, topics: region.listing.topics)
  }
}
