import Bytes
import EventLoops
import Inputs
import JSONCoding
import Transport

/// How a link, a broker or the command line says who it is: one of Pulsar's client plug-ins with its parameters. Thread-safe.
package final class ClientCredential: Equatable, Sendable {
  private enum Kind: Equatable {
    case token(String)
    case tokenFile(String)
    case basic(String)
    case certificate(chain: String, key: String)
    case oauth2(issuer: String, keyFile: String, JSONFields)
  }

  private let kind: Kind
  private let granted = NIOLockedValueBox<(token: String, untilMs: Int64)>(("", 0))

  /// Nil if there is no plug-in. No error shows the parameters.
  /// - Parameter plugin: a Java class, or `token`, `basic`, `tls` or `oauth2`.
  package init?(plugin: String?, parameters: String?) throws(InputError) {
    let (plugin, text) = (plugin ?? "", String((parameters ?? "").trimmed))
    let pairs = ListText.read(text).map { $0.split(separator: ":", maxSplits: 1) }.filter { $0.count == 2 }
    let fields = JSONFields(json: Array(text.utf8)) ?? JSONFields(pairs.map { (String($0[0]), .string(String($0[1]))) })
    func field(_ name: String) throws(InputError) -> String {
      guard let value = fields.text(name) else {
        throw InputError("missing parameter \(name) for authentication plugin \(plugin)")
      }
      return value
    }
    switch plugin.split(separator: ".").last?.lowercased().trimmingPrefix("authentication") {
    case nil, "disabled": return nil
    case "token": kind = text.hasPrefix("file:") ? .tokenFile(text) : .token(fields.text("token") ?? text)
    case "basic": kind = .basic("\(try field("userId")):\(try field("password"))")
    case "tls": kind = .certificate(chain: try field("tlsCertFile"), key: try field("tlsKeyFile"))
    case "oauth2": kind = .oauth2(issuer: try field("issuerUrl"), keyFile: try field("privateKey"), fields)
    default:
      throw InputError("unsupported authentication plugin \(plugin.shown)", write: "token, basic, tls or oauth2")
    }
  }

  package static func == (a: ClientCredential, b: ClientCredential) -> Bool { a.kind == b.kind }

  package var isCertificate: Bool { if case .certificate = kind { true } else { false } }

  /// Puts its certificate in, if it is one.
  package func apply(to tls: inout TLSConfiguration) {
    if case .certificate(let chain, let key) = kind { (tls.certificateChainFile, tls.privateKeyFile) = (chain, key) }
  }

  /// What to show now: a file is read again each time.
  package func proof() async throws -> Proof {
    switch kind {
    case .certificate: Proof(method: "tls", secret: [])
    case .basic(let pair): Proof(method: "basic", secret: pair.utf8)
    case .token(let text): try Self.proof(token: text)
    case .tokenFile(let source): try await NIOThreadPool.singleton.runIfActive { try Self.proof(tokenFile: source) }
    case .oauth2(let issuer, let keyFile, let fields): try await Self.proof(token: grant(issuer, keyFile, fields))
    }
  }

  /// As ``proof()``, but it does not ask an OAuth 2.0 issuer for a new token.
  package func proofInUse() async throws -> Proof {
    guard case .oauth2 = kind else { return try await proof() }
    return Proof(method: "token", secret: granted.withLockedValue { $0.token }.utf8)
  }

  /// Checks what can be checked without the network: that its files are readable and its token is well-formed. Blocks.
  package func checkLocally() throws {
    switch kind {
    case .basic: break
    case .certificate(let chain, let key):
      _ = try TLSContext(
        TLSConfiguration(certificateChainFile: chain, privateKeyFile: key, verification: .none), role: .client)
    case .token(let text): _ = try Self.proof(token: text)
    case .tokenFile(let source): _ = try Self.proof(tokenFile: source)
    case .oauth2(_, let keyFile, _): _ = try SecretSource.read(keyFile)
    }
  }

  private static func proof(tokenFile source: String) throws(InputError) -> Proof {
    let text = String(TextFile.decode(try SecretSource.read(source)).trimmed)
    do throws(InputError) { return try proof(token: text) } catch { throw error.at(source) }
  }

  private static func proof(token: String) throws(InputError) -> Proof {
    try Token.checkForm(token)
    guard !token.isEmpty, token.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
      throw InputError("the token is empty or contains whitespace")
    }
    return Proof(method: "token", secret: token.utf8)
  }

  /// ``proof()`` as Pulsar's protocol carries it.
  @Sendable package func authentication() async throws -> (method: String, data: [UInt8]) {
    let proof = try await proof()
    return (proof.method, Array(proof.secret.utf8))
  }

  private func grant(_ issuer: String, _ keyFile: String, _ fields: JSONFields) async throws -> String {
    let (known, nowMs) = (granted.withLockedValue { $0 }, WallClock.nowMs())
    if nowMs < known.untilMs { return known.token }
    guard let key = JSONFields(json: TextFile.inUTF8(try await Self.read(keyFile))) else {
      throw InputError("privateKey must be JSON with client_id and client_secret")
    }
    let token = try await Issuer(url: issuer, trustFile: fields.text("trustCertsFilePath")).token([
      "client_id": key.text("client_id"), "client_secret": key.text("client_secret"),
      "audience": fields.text("audience"), "scope": fields.text("scope"),
    ])
    granted.withLockedValue { $0 = (token.text, nowMs + token.lifeMs / 2) }
    return token.text
  }

  private static func read(_ source: String) async throws -> [UInt8] {
    try await NIOThreadPool.singleton.runIfActive { try SecretSource.read(source) }
  }
}
