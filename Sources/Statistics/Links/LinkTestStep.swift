import Catalog
import Transport

/// One step of a test connection to another region.
package struct LinkTestStep: Codable, Sendable, Equatable {
  package enum Status: String, Codable, Sendable { case ok, failed, skipped }

  /// Such as `dns` or `tls`. It is text, so that later releases can add steps.
  package var step: String
  package var status: Status
  package var detail: String
  /// The address in the cluster record that the step belongs to.
  package var address: String?
  package var certificate: CertificateSummary?
  /// Absent for a failure that does not concern the connection, such as a missing namespace.
  package var fault: LinkFault.Kind?

  package init(_ step: String, _ status: Status, _ detail: String, certificate: CertificateSummary? = nil) {
    (self.step, self.status, self.detail, self.certificate) = (step, status, detail, certificate)
  }

  package init(_ step: String, _ fault: LinkFault) {
    self.init(step, .failed, fault.reason)
    self.fault = fault.kind
  }

  private static let resolved: LinkTestStep = LinkTestStep("dns", .ok, "host resolved")
  private static let accepted: LinkTestStep = LinkTestStep("tcp", .ok, "connection accepted")

  /// The steps of a connection that was established.
  package static func connecting(_ handshake: LinkHandshake) -> [LinkTestStep] {
    let tls: String? = handshake.tls.map { handshake.isVerified ? $0 : "\($0), certificate not verified" }
    return [
      resolved, accepted,
      LinkTestStep(
        "tls", tls == nil ? .skipped : .ok, tls ?? "not encrypted", certificate: handshake.remoteCertificate),
      LinkTestStep("handshake", .ok, "\(handshake.serverVersion), \(handshake.extensions.count) extensions"),
    ]
  }

  /// The step at which connecting failed, after those that are known to have succeeded.
  package static func connecting(_ fault: LinkFault) -> [LinkTestStep] {
    switch fault.kind {
    case .configuration: [LinkTestStep("settings", fault)]
    case .dns: [LinkTestStep("dns", fault)]
    case .port: [resolved, LinkTestStep("tcp", fault)]
    case .certificate: [resolved, accepted, LinkTestStep("tls", fault)]
    case .permission, .address: [resolved, accepted, LinkTestStep("handshake", fault)]
    }
  }
}
