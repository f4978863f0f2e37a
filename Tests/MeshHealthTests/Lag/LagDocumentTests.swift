import TestSupport
@testable import Statistics
import Foundation
import Testing
import Transport

@testable import MeshHealth

@Suite(.oneCore) struct LagDocumentTests {
  /// A document with every field.
  private var document: LagDocument {
    var link = LinkLag(to: "eu", state: .down, reason: "no answer", sinceMs: 1, connected: false)
    (link.behindSeconds, link.behindMessages, link.behindBytes, link.etaSeconds) = (1, 1, 1, 1)
    (link.rttMs, link.clockSkewMs) = (1, 1)
    link.history = [.init(atMs: 1, state: .down, reason: "")]
    link.gapRecords = [
      TopicGap(
        topic: "t",
        gap: ReplicationGap(
          fromLedgerId: 1, fromEntryId: 1, throughLedgerId: 1, throughEntryId: 1, recordedAtMs: 1, reason: .lost))
    ]
    link.gapsByNamespace = link.gapTallies
    link.gapsByNamespace?[0].isAccepted = true
    let namespace = NamespaceLag(
      namespace: "demo/orders", to: "eu", behindSeconds: 1, behindMessages: 1, behindBytes: 1, worstTopic: "t",
      phase: .backingOff, reason: "", topics: 1, blockedTopics: 1)
    let region = MeshLag.Region(
      name: "us", adminUrl: "http://us", answered: true, isCurrent: true, problem: "", ageSeconds: 0,
      certificates: [CertificateEnd(file: "us.crt", expiresAtMs: 1)], httpStatus: 401, via: "eu", isTruncated: true)
    var lag = MeshLag(
      asOfMs: 1, regions: [region],
      links: [.init(from: "us", isCurrent: true, ageSeconds: 0, stoppedSeconds: 1, lag: link, isLowerBound: true)],
      namespaces: [.init(from: "us", isCurrent: true, lag: namespace)])
    lag.losses = [
      MessageLoss(
        origin: "us", incarnation: 1, namespace: "a/b", missingIn: "us", heldBy: "eu", messages: 1, newestMs: 1)
    ]
    lag.notices = [RetentionNotice(namespace: "a/b", region: "eu", topics: 1)]
    var eu = Fixture.status("eu")
    eu.contacts = [SourceContact(Fixture.status("us", to: ["eu"]), receiver: "eu", heardAtMs: 1, previous: nil)]
    eu.origins = [Fixture.holding(.silent, entry: 1)]
    lag.silentSources = [SilentSource("us", incarnation: 1, at: eu, ageSeconds: 0)].compactMap { $0 }
    return LagDocument(lag: lag, verdict: .critical)
  }

  private func names(in json: Any) -> Set<String> {
    if let fields = json as? [String: Any] {
      return fields.values.reduce(into: Set(fields.keys)) { $0.formUnion(names(in: $1)) }
    }
    return (json as? [Any] ?? []).reduce(into: []) { $0.formUnion(names(in: $1)) }
  }

  @Test func everyFieldIsDocumented() throws {
    let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent(
      "../../../docs/reference/lag-output.md")
    let text = try String(contentsOf: file, encoding: .utf8)
    let fields = names(in: try JSONSerialization.jsonObject(with: JSONEncoder().encode(document)))
    #expect(fields.count > 50)
    #expect(fields.filter { !text.contains("`\($0)`") } == [])
  }
}
