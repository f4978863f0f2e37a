import Access
import Catalog
import Credentials
import EventLoops
import MetadataStore
import Telemetry

/// The revocations that a running broker or bookie has applied. Earlier releases publish no such report.
struct VerifierReport: Codable, Equatable, Sendable {
  static let prefix: String = "/region/token-verifiers/"

  var revision: Int64 = 0
  /// By issuing region.
  var sharedRevisions: [String: Int64] = [:]
  var authenticates: Bool = true
  var onlyLogs: Bool = false
  /// Whether a proxy may vouch for a client without presenting the client's token.
  var trustsProxies: Bool = false
  /// The token with which a broker calls other brokers.
  var ownToken: TokenIdentity?

  static func of(_ doorkeeper: Doorkeeper) async -> VerifierReport {
    let settings: AccessConfiguration = doorkeeper.settings
    // The reload of the access settings reports a file that cannot be read.
    let proof: Proof? = try? await doorkeeper.ownCredential?.proofInUse()
    return VerifierReport(
      revision: doorkeeper.revocations.revision, sharedRevisions: doorkeeper.sharedRevocations.mapValues(\.revision),
      authenticates: settings.authenticates, onlyLogs: settings.onlyLogs,
      trustsProxies: !settings.proxies.isEmpty && !settings.checksOriginalProof,
      ownToken: proof.flatMap(settings.identity))
  }

  /// Keeps the report of this process current, under a lease.
  static func publish(
    _ doorkeeper: Doorkeeper, as member: Verifiers.Member, in metadata: any MetadataStore, parts: Assembly,
    on loop: any EventLoop, logger: Logger
  ) {
    let task: Task<Void, Never> = Task(on: loop) {
      var (lease, published, restorations): (MetadataLease?, VerifierReport?, Int) = (nil, nil, 0)
      while !Task.isCancelled {
        await logger.attempt("publish the applied token revocations", level: .debug) {
          if lease?.isExpired != false || restorations != metadata.restorations {
            (lease, published, restorations) = (nil, nil, metadata.restorations)
            lease = try await metadata.grantLease(ttl: .seconds(30))
          }
          let report: VerifierReport = await of(doorkeeper)
          guard report != published else { return }
          try await metadata.put(member.key, PolicyJSON.encode(report), expected: .any, lease: lease)
          published = report
        }
        await pauseUnlessCancelled(for: .seconds(1))
      }
    }
    parts.add("the report of token revocations") { task.cancel() }
  }
}
