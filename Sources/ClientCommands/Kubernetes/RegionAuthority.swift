import Commands
import Credentials
import EventLoops
import FoundationEssentials
import Glibc
import Inputs
import JSONCoding
import Transport

/// A region's CAs and token keys as the values of a Secret, and what they issue. The CAs work on files, so they are unpacked
/// into a private directory.
///
/// etcd, the bookies and the brokers' token use separate `inside` keys, so that they accept no client and no other region.
struct RegionAuthority {
  enum Side: String {
    case outside = ""
    case inside = "inside-"
  }

  private static let days: Int = 90

  private let values: KubernetesRecord.Values
  private let title: String
  private let directory: String

  /// The Secret's keys that are files of the CAs, with their paths.
  private static func files(_ region: String) -> [(key: String, path: String)] {
    ["ca.crt", "ca.key", "ca.crl"].flatMap { [($0, "ca/\($0)"), ("inside-\($0)", "inside-ca/\($0)")] }
      + ["ca.crt", "ca.key"].map { ("region-\($0)", "ca/regions/\(region)/\($0)") }
  }

  /// Runs `body` with an empty directory that only this user can read.
  static func withDirectory<Value>(_ body: (String) async throws -> Value) async throws -> Value {
    let parent: String = Arguments.environment("TMPDIR") ?? "/tmp"
    var template: [CChar] = Array("\(parent)/meridian-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else { throw SystemError(errno, "create a directory in \(parent)") }
    let directory: String = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    // What remains is private, and ends with the pod.
    defer { try? FileManager.default.removeItem(atPath: directory) }
    return try await body(directory)
  }

  /// The values of a new one.
  static func make(region: String, in directory: String) throws -> KubernetesRecord.Values {
    var values: KubernetesRecord.Values = ["region": Array(region.utf8)]
    for side in [Side.outside, .inside] {
      let folder: String = "\(directory)/\(side.rawValue)ca"
      try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
      _ = try MeshAuthority(directory: folder).initialize(
        regions: side == .outside ? [region] : [],
        commonName: side == .outside ? "Meridian CA \(region)" : "Meridian inside",
        days: 3650)
      let key: (signing: [UInt8], verifying: [UInt8]) = try TokenKey.make(.es256)
      values[side.rawValue + "tokens.private"] = key.signing
      values[side.rawValue + "tokens.public"] = key.verifying
    }
    for (key, path) in files(region) { values[key] = try TextFile.bytes("\(directory)/\(path)") }
    return values
  }

  init(_ values: KubernetesRecord.Values, title: String, region: String, in directory: String) throws {
    (self.values, self.title, self.directory) = (values, title, directory)
    if let owner = values[text: "region"], owner != region {
      throw CommandFailure("\(title) belongs to region \(owner.shown), not \(region.shown); a region cannot be renamed")
    }
    for folder in ["ca/regions/\(region)", "inside-ca"] {
      try FileManager.default.createDirectory(atPath: "\(directory)/\(folder)", withIntermediateDirectories: true)
    }
    for (key, path) in Self.files(region) { try PrivateFile.write(text(key), to: "\(directory)/\(path)", mode: 0o600) }
  }

  /// Keeps `tls.crt` and `tls.key` unless they are past half of their life or lack a name.
  func certify(_ name: String, by side: Side, dns: [String], ip: [String], in secret: inout KubernetesRecord.Values)
    throws
  {
    let mesh: MeshAuthority = MeshAuthority(directory: "\(directory)/\(side.rawValue)ca")
    let (certificate, key): (String, String) = ("\(directory)/tls.crt", "\(directory)/tls.key")
    for file in [certificate, key] { unlink(file) }
    if let old = secret[text: "tls.crt"], !old.isEmpty {
      try PrivateFile.write(old, to: certificate, mode: 0o600)
      try PrivateFile.write(secret[text: "tls.key"] ?? "", to: key, mode: 0o600)
      guard mesh.hasIssued(certificate) else { throw foreign("tls.crt") }
      guard try !mesh.isRevoked(LibraryCertificate.chain(in: certificate)) else {
        throw CommandFailure("tls.crt is revoked; remove that key to get a new certificate")
      }
    }
    if try mesh.issuer(of: name).renewFiles(
      name: "tls", directory: directory, commonName: name, dnsNames: dns, ipAddresses: ip, days: Self.days,
      replacesOthers: true)
    {
      secret["tls.crt"] = try TextFile.bytes(certificate)
      secret["tls.key"] = try TextFile.bytes(key)
    }
    try trust(side, in: &secret)
  }

  /// Puts the root into `ca.crt`, and keeps the CAs that an operator has added.
  func trust(_ side: Side, in secret: inout KubernetesRecord.Values) throws {
    let (root, old): (String, String) = (try text(side.rawValue + "ca.crt"), secret[text: "ca.crt"] ?? "")
    if old.firstRange(of: root.trimmed) == nil { secret[text: "ca.crt"] = root + old }
  }

  /// Keeps `ROLE.token` unless it is past half of its life.
  func authorize(_ role: String, by side: Side, in secret: inout KubernetesRecord.Values) throws {
    let name: String = "\(role).token"
    let (now, life): (Int64, Int64) = (WallClock.nowMs() / 1000, Int64(Self.days) * 86_400)
    if let old = secret[text: name]?.trimmed, !old.isEmpty {
      let key: TokenKey = try TokenKey(.public, bytes(side.rawValue + "tokens.public"))
      guard let token = try? Token(String(old)), token.isSigned(by: key) else { throw foreign(name) }
      if token.claims["exp"]?.integerValue ?? 0 > now + life / 2 { return }
    }
    secret[text: name] = try Token.make(
      ["sub": .string(role), "exp": .integer(now + life)],
      key: TokenKey(.private, bytes(side.rawValue + "tokens.private")))
  }

  /// What every server needs to check tokens and certificates.
  func publish(in secret: inout KubernetesRecord.Values) throws {
    secret["mesh.public"] = try bytes("tokens.public")
    secret["region.public"] = try bytes("inside-tokens.public")
    secret[text: "revoked.crl"] = try ["ca.crl", "inside-ca.crl"].map { try text($0).trimmed + "\n" }.joined()
  }

  private func foreign(_ key: String) -> CommandFailure {
    CommandFailure(
      "\(key) was not issued by \(title), so it is not replaced; name the Secret in the chart's existingSecrets, or delete it"
    )
  }

  private func bytes(_ key: String) throws -> [UInt8] {
    guard let bytes = values[key], !bytes.isEmpty else {
      throw CommandFailure("\(title) has no key \(key); restore the Secret from a backup")
    }
    return bytes
  }

  private func text(_ key: String) throws -> String { String(decoding: try bytes(key), as: UTF8.self) }
}
