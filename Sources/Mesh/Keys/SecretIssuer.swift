import Credentials
import EventLoops
import Inputs
import JSONCoding
import MeshOperations
import Transport

/// Brings the certificates, tokens and trust files of a region's processes in line with its ``KeyRing``.
package struct SecretIssuer {
  /// The credentials for one purpose. The raw value ends the name of a Kubernetes Secret.
  package enum Part: String, CaseIterable, Sendable {
    case trust, admin, monitor
    case brokerToken = "broker-token"
    case brokerTLS = "broker-tls"
    case proxyTLS = "proxy-tls"
    case insideEtcd = "inside-etcd"
    case insideBookie = "inside-bookie"
    case insideBroker = "inside-broker"
    case insideProxy = "inside-proxy"
  }

  /// What to replace, besides credentials that are past half of their life or were signed by an old generation.
  package struct Rules: Sendable {
    /// Even revoked ones.
    package var replacesCertificates: Bool = false
    /// In seconds since 1970.
    package var replacesTokensBefore: Int64 = 0
    /// Whether to replace what no generation of these keys has issued. Otherwise, that is an error.
    package var replacesForeign: Bool = false
    fileprivate let dns: [String]
    fileprivate let ip: [String]

    /// A certificate that lacks one of these names is replaced.
    package init(dns: [String], ip: [String]) {
      self.dns = ["localhost"] + dns.filter { $0 != "localhost" }
      self.ip = ["127.0.0.1"] + ip.filter { $0 != "127.0.0.1" }
    }
  }

  private enum Side: String {
    case outside = ""
    case inside = "inside-"
  }

  private static let days: Int = 90

  private let keys: KeyRing
  private let rules: Rules

  package init(_ keys: KeyRing, rules: Rules) { (self.keys, self.rules) = (keys, rules) }

  package func fill(_ part: Part, in secret: inout SecretValues) throws {
    switch part {
    case .trust: try publish(in: &secret)
    case .admin:
      try authorize("admin", by: .outside, in: &secret)
      try trust(.outside, in: &secret)
    case .monitor: try authorize("monitor", by: .outside, in: &secret)
    // No other region accepts the token with which the brokers call each other.
    case .brokerToken: try authorize("broker", by: .inside, in: &secret)
    case .brokerTLS: try certify(keys.region, by: .outside, in: &secret)
    case .proxyTLS: try certify("proxy@\(keys.region)", by: .outside, in: &secret)
    case .insideEtcd: try certify("etcd", by: .inside, in: &secret)
    case .insideBookie: try certify("bookie", by: .inside, in: &secret)
    case .insideBroker: try certify("broker", by: .inside, in: &secret)
    case .insideProxy: try certify("proxy", by: .inside, in: &secret)
    }
  }

  /// What every server needs to check tokens and certificates.
  private func publish(in secret: inout SecretValues) throws {
    for (file, name) in [("mesh.public", "tokens.public"), ("region.public", "inside-tokens.public")] {
      let trusted: [String] = try keys.trusted(name)
      secret[file] = trusted.count == 1 ? try keys.bytes(name) : Array(trusted.joined().utf8)
    }
    secret[text: "revoked.crl"] = try (keys.trusted("ca.crl") + keys.trusted("inside-ca.crl")).joined()
  }

  private func certify(_ name: String, by side: Side, in secret: inout SecretValues) throws {
    let issuer: CertificateAuthority = try issuer(side)
    if try rules.replacesCertificates || needsCertificate(secret, from: issuer, side) {
      let new = try issuer.issue(commonName: name, dnsNames: rules.dns, ipAddresses: rules.ip, days: Self.days)
      (secret[text: "tls.crt"], secret[text: "tls.key"]) = (new.certificatePEM, new.privateKeyPEM)
    }
    try trust(side, in: &secret)
  }

  private func issuer(_ side: Side) throws -> CertificateAuthority {
    let name: String = side == .outside ? "region-ca" : "inside-ca"
    let certificate: String = try keys.text(name + ".crt")
    guard try !isRevoked(LibraryCertificate.all(inText: certificate), side) else {
      throw MeshError("the CA of \(keys.region) is revoked; see docs/guides/certificates.md to replace it")
    }
    return try CertificateAuthority(
      certificatePEM: certificate, privateKeyPEM: keys.text(name + ".key"), in: keys.title)
  }

  private func needsCertificate(_ secret: SecretValues, from issuer: CertificateAuthority, _ side: Side) throws -> Bool
  {
    guard let old = secret[text: "tls.crt"], !old.isEmpty else { return true }
    let chain: [LibraryCertificate] = (try? LibraryCertificate.all(inText: old)) ?? []
    let own: [LibraryCertificate] = try LibraryCertificate.all(
      inText: everOwned("ca.crt", side) + issuer.certificatePEM)
    guard rules.replacesForeign || chain.contains(where: { own.contains(where: $0.isIssued) }) else {
      throw foreign("tls.crt")
    }
    guard try !isRevoked(chain, side) else { throw MeshError("the certificate is revoked; remove it to get a new one") }
    return try issuer.standing(
      of: old, key: secret[text: "tls.key"] ?? "", dnsNames: rules.dns, ipAddresses: rules.ip, days: Self.days)
      != .current
  }

  private func isRevoked(_ chain: [LibraryCertificate], _ side: Side) throws -> Bool {
    try chain.contains { try $0.isRevoked(by: keys.text(side.rawValue + "ca.crl")) }
  }

  /// Puts the trusted roots into `ca.crt`, removes the retired ones, and keeps the CAs that an operator has added.
  private func trust(_ side: Side, in secret: inout SecretValues) throws {
    func roots(_ bytes: some Sequence<UInt8>) throws -> [String] {
      do { return try PEMText.blocks(in: Array(bytes)).map(\.text) } catch { throw error.at("ca.crt") }
    }
    let wanted: [String] = try roots(keys.trusted(side.rawValue + "ca.crt").joined().utf8)
    let (own, present): ([String], [String]) = try (
      roots(everOwned("ca.crt", side).utf8), roots(secret["ca.crt"] ?? [])
    )
    guard Set(present).intersection(own) != Set(wanted) else { return }
    // A file without any of these roots is left over from keys that were deleted.
    let isLeftOver: Bool = rules.replacesForeign && !present.contains(where: own.contains)
    secret[text: "ca.crt"] = (wanted + present.filter { !isLeftOver && !own.contains($0) }).joined()
  }

  private func authorize(_ role: String, by side: Side, in secret: inout SecretValues) throws {
    let name: String = "\(role).token"
    let (now, life): (Int64, Int64) = (WallClock.nowMs() / 1000, Int64(Self.days) * 86_400)
    if let old = secret[text: name]?.trimmed, !old.isEmpty {
      let own: [TokenKey] = try TokenKey.all(.public, Array(everOwned("tokens.public", side).utf8))
      if let token = try? Token(String(old)), let signer = own.firstIndex(where: token.isSigned) {
        let isRecent: Bool = (token.issuedAtMs ?? 0) / 1000 >= rules.replacesTokensBefore
        if signer == 0, isRecent, (token.expiresAtMs ?? 0) / 1000 > now + life / 2 { return }
      } else if !rules.replacesForeign {
        throw foreign(name)
      }
    }
    secret[text: name] = try Token.make(
      ["sub": .string(role), "exp": .integer(now + life)],
      key: TokenKey(.private, keys.bytes(side.rawValue + "tokens.private")))
  }

  /// A public value of every generation as PEM, starting with the issuing one.
  private func everOwned(_ name: String, _ side: Side) throws -> String {
    try keys.trusted(side.rawValue + name).joined() + keys.retired(side.rawValue + name)
  }

  private func foreign(_ name: String) -> MeshError {
    MeshError(
      "\(name) was not issued by \(keys.title), so it is not replaced; name the Secret in the chart's existingSecrets, or delete it"
    )
  }
}
