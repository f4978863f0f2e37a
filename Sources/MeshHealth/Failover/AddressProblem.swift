import Catalog
import Failover

/// Something about the regions' addresses that can keep clients from following a failover: an element of
/// `addressProblems` in `meridian lag --json`.
package struct AddressProblem: Encodable, Sendable, Equatable {
  enum Kind: String, Encodable, Sendable {
    case disagreement, reusedHost, certificate, unchecked, samePublicAddress
  }

  private enum CodingKeys: CodingKey { case kind, namespaces, regions, text, remedy }

  let kind: Kind
  let namespaces: [String]
  let regions: [String]
  let text: String
  var remedy: String = ""
  var severity: Finding.Severity = .warning

  /// What a region's own probes mean for one shared address.
  package static func certificates(
    at hosts: [PublicHost], in region: String, for address: SharedAddress, of namespace: String
  ) -> [AddressProblem] {
    let secure: [PublicHost] = hosts.filter(\.isTLS)
    let lacking: [String] = secure.filter { $0.missingNames?.contains(address.host) == true }.map(\.address)
    let unseen: [String] = secure.filter { $0.missingNames == nil }.map(\.address)
    var all: [AddressProblem] = []
    if secure.isEmpty {
      all.append(
        AddressProblem(
          kind: .certificate, namespaces: [namespace], regions: [region],
          text: "\(region) has no pulsar+ssl address for the clients of \(address)",
          remedy: "Enable TLS in \(region), and set its publicServiceUrls."))
    }
    if !lacking.isEmpty {
      all.append(
        AddressProblem(
          kind: .certificate, namespaces: [namespace], regions: [region],
          text: "the certificate of \(region) at \(lacking.joined(separator: ", ")) lacks the name \(address.host), "
            + "so the clients of \(namespace) would refuse it",
          remedy:
            "In \(region), add the name to EXTRA_CERT_NAMES and run `docker/site.sh roll`, or add it to the chart's "
            + "certificates.extraNames, or repeat `meridian certs issue` with `--dns \(ShellWord.quoted(address.host))`."
        ))
    }
    if !unseen.isEmpty {
      all.append(
        AddressProblem(
          kind: .unchecked, namespaces: [namespace], regions: [region],
          text:
            "not checked: whether the certificate at \(unseen.joined(separator: ", ")) has the name \(address.host), "
            + "because \(region) has not reached that address itself", severity: .notice))
    }
    return all
  }

  package var finding: Finding {
    Finding(
      .sharedAddress, severity, of: .init(namespace: namespaces.count == 1 ? namespaces[0] : nil), text, remedy: remedy,
      headline: severity > .notice ? text : nil)
  }
}

extension MeshLag {
  /// For the plan of an operation that gives the namespace an active region.
  /// - Parameter keepsAddress: false if the operation replaces or removes the shared address.
  package func addressFindings(of namespace: NamespaceName, keepsAddress: Bool) -> [Finding] {
    addressProblems.filter { $0.namespaces.contains("\(namespace)") }.compactMap { problem -> Finding? in
      if problem.kind == .samePublicAddress { return problem.finding.rated(.warning) }
      return keepsAddress ? problem.finding : nil
    }
  }
}
