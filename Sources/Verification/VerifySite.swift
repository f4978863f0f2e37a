import Catalog
import EventLoops
import LogModel

/// One region, as a verification sees it.
package protocol VerifySite: Sendable {
  func copy(of topic: TopicName) async throws -> TopicCopy
  func digests(of topic: TopicName, _ request: DigestRequest) async throws -> DigestPage
}

/// A region failed to answer for a topic.
struct SiteFailure: Error {
  let region: String
  let reason: String
}

/// A region failed while messages were being exported.
struct ExportFailure: Error, CustomStringConvertible {
  let topic: TopicName
  let cause: SiteFailure

  var description: String { "failed to export \(topic) from region \(cause.region): \(cause.reason)" }
}

/// Reads pages from a region at a limited rate, which all topics share.
final class ThrottledSite: Sendable {
  private let region: String
  private let site: any VerifySite
  private let bytesPerSecond: Int
  private let pacer: SharedPacer

  init(_ region: String, _ site: any VerifySite, bytesPerSecond: Int) {
    (self.region, self.site, self.bytesPerSecond) = (region, site, max(1024, bytesPerSecond))
    pacer = SharedPacer(bytesPerSecond: self.bytesPerSecond)
  }

  func copy(of topic: TopicName) async throws(SiteFailure) -> TopicCopy {
    do { return try await site.copy(of: topic) } catch { throw SiteFailure(region: region, reason: "\(error)") }
  }

  /// Passes all pages of the request to `take`.
  func read(_ topic: TopicName, _ first: DigestRequest, _ take: (DigestPage) throws -> Void) async throws {
    var request: DigestRequest = first
    request.maxBytes = min(bytesPerSecond / 4, DigestRequest.pageBytes.upperBound)
    while request.after < request.through {
      try await pacer.waitUntilFree()
      let started: NIODeadline = .now()
      let page: DigestPage
      do { page = try await site.digests(of: topic, request) } catch {
        throw SiteFailure(region: region, reason: "\(error)")
      }
      guard page.isPlausible, page.next ?? .latest > request.after else {
        throw SiteFailure(region: region, reason: "it sent an invalid page after \(request.after)")
      }
      pacer.charge(page.bytesRead, since: started)
      try take(page)
      (request.after, request.windows) = (page.next ?? request.through, page.windows)
    }
  }
}
