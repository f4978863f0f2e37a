import AdminAPI
import AdminClient
import Catalog
import EventLoops
import MeshHealth
import Verification

/// One region in a verification: the topics that it listed, and reads that are retried while a topic moves.
final class VerifyRegion: RegionAnswer, VerifySite {
  /// Long enough for a topic to move to another broker.
  private static let retryTime: TimeAmount = .seconds(30)

  let client: RegionClient
  /// With the topics of all pages.
  let listing: VerifyListing
  let adminURLs: [String: [String]]
  /// The joined regions that report replicating the namespace to it.
  let sources: [String]
  /// The witnesses that it knows, which have nothing to compare.
  let witnesses: [String]
  /// Set when retries did not help, so that the remaining topics do not each wait for a region that is down.
  private let outage: NIOLockedValueBox<AdminClientError?> = NIOLockedValueBox(nil)

  var incarnation: MessageOrigin { listing.origin }
  var peers: [String] { listing.clusters.sorted() }

  init(
    asking probe: AdminClient, _ connect: (String) throws -> RegionClient, about namespace: NamespaceName,
    topic: TopicName?, maximumTopics: Int
  ) async throws {
    var listing: VerifyListing
    do {
      listing = try await probe.get(Self.path(namespace), query: topic.map { ["topic": $0.localName] } ?? [:])
    } catch {
      guard error.status == 404 else { throw RegionClient.Purpose.verify.failure(error) }
      throw MeshError("\(probe.url) does not support verify: it runs Apache Pulsar or an earlier release")
    }
    while let after = listing.next, listing.topics.count <= maximumTopics {
      let page: VerifyListing = try await probe.get(Self.path(namespace), query: ["after": after.localName])
      guard page.next != after else { throw MeshError("\(probe.url) repeated a page of topics") }
      listing.topics += page.topics
      listing.next = page.next
    }
    guard listing.topics.count <= maximumTopics else {
      throw MeshError("it has more than \(maximumTopics) topics to compare: run `meridian verify` in a terminal")
    }
    // A tenant admin may not read the reports, and finds the other regions through contexts.
    let reports: MeshReports? = try? await probe.get(AdminPath.meridian(["mesh", "reports"]), as: MeshReports.self)
    (self.listing, adminURLs) = (listing, reports?.adminUrls ?? [:])
    witnesses = reports?.witnesses ?? []
    sources = (reports?.local.contacts ?? []).filter { topic == nil && $0.completeThroughMs["\(namespace)"] != nil }
      .map(\.origin.region).filter(listing.clusters.contains)
    client = try connect(listing.origin.region)
  }

  func copy(of topic: TopicName) async throws -> TopicCopy {
    try await call("GET", Self.path(topic.namespace, topic.localName), body: nil)
  }

  func digests(of topic: TopicName, _ request: DigestRequest) async throws -> DigestPage {
    try await call("POST", Self.path(topic.namespace, topic.localName, "digests"), body: PolicyJSON.encode(request))
  }

  private func call<Value: Decodable>(_ method: String, _ path: String, body: [UInt8]?) async throws -> Value {
    var deadline: NIODeadline?
    while true {
      let earlier: AdminClientError? = outage.withLockedValue { $0 }
      if let earlier, earlier.status == nil { throw client.failure(earlier) }
      do {
        let answer: AdminClient.Response = try await client.client.send(method, path, body: body)
        if body != nil { outage.withLockedValue { $0 = nil } }
        return try client.decode(answer.body)
      } catch let error as AdminClientError {
        guard earlier == nil, error.status.map({ $0 >= 500 || $0 == 429 }) ?? true else { throw client.failure(error) }
        if let deadline, .now() >= deadline { outage.withLockedValue { $0 = error } }
        deadline = deadline ?? .now() + Self.retryTime
        try await pause(for: TimeAmount.milliseconds(500))
      }
    }
  }

  private static func path(_ namespace: NamespaceName, _ rest: String...) -> String {
    AdminPath.meridian(["namespaces", namespace.tenant, namespace.localName, "verify"] + rest)
  }
}
