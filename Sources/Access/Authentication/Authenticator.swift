import Bytes
import Catalog
import Credentials
import EventLoops
import Inputs
import Transport

/// Finds out who somebody is, by the settings and key files of one moment.
package struct Authenticator: Sendable {
  private enum Provider: String { case token, tls, basic, openid }
  private typealias Proven = (role: String, endMs: Int64?, guest: Principal.Guest?, credential: CredentialOrigin)

  let settings: AccessConfiguration
  private var providers: Set<Provider> = []
  private var keys: [TokenKey] = []
  /// For each of `keys`.
  private var keyOrigins: [CredentialOrigin] = []
  private var passwords: PasswordChecks?
  var issuers: NameMap<IssuerKeys> = [:]
  /// The revocations of this region, and its name.
  var revoked: (list: RevocationList, region: String?) = (RevocationList(), nil)
  /// All that was read.
  private var files: [[UInt8]] = []

  /// One that asks nobody.
  init() { settings = AccessConfiguration() }

  /// Checks the settings and reads the files that they name. Blocks.
  package init(_ settings: AccessConfiguration) throws(InputError) {
    self.settings = settings
    guard settings.authorizes || !settings.restrictsMetrics else {
      throw InputError("authorizeMetricsEndpoint needs authorizationEnabled=true")
    }
    guard settings.authenticates else {
      if settings.authorizes { throw InputError("authorizationEnabled needs authenticationEnabled=true") }
      return
    }
    guard !settings.authorizes || settings.authorizationProvider == AccessConfiguration().authorizationProvider else {
      throw InputError("Java plugins are not supported", write: AccessConfiguration().authorizationProvider).at(
        "authorizationProvider")
    }
    for name in settings.providers.isEmpty ? [""] : settings.providers {
      let short = name.split(separator: ".").last?.lowercased().trimmingPrefix("authenticationprovider")
      guard let provider = short.flatMap({ Provider(rawValue: String($0)) }) else {
        throw InputError("unknown provider \(name.shown)", write: "token, tls, basic or openid").at(
          "authenticationProviders")
      }
      providers.insert(provider)
    }
    if providers.contains(.token) {
      keys += try read("tokenSecretKey", settings.secretKeys) { bytes throws(InputError) in try TokenKey(.secret, bytes)
      }
      keys += try read("tokenPublicKey", settings.publicKeys) { bytes throws(InputError) in
        try TokenKey.all(.public, bytes)
      }.joined()
      guard !keys.isEmpty else { throw InputError("the token provider requires tokenSecretKey or tokenPublicKey") }
    }
    if providers.contains(.basic) {
      let all = try read("basicAuthConf", settings.passwords) { bytes throws(InputError) in
        try PasswordFile(TextFile.decode(bytes))
      }
      guard all.count == 1 else { throw InputError("the basic provider requires exactly one file in basicAuthConf") }
      passwords = PasswordChecks(all[0])
    }
    keyOrigins = keys.map { $0.sharedForm == nil ? .secretToken : .token(key: $0.fingerprint) }
    if providers.contains(.openid) { issuers = try IssuerKeys.all(settings.openID) }
  }

  private mutating func read<Value>(_ key: String, _ sources: String, _ make: ([UInt8]) throws(InputError) -> Value)
    throws(InputError) -> [Value]
  {
    do throws(InputError) {
      let contents = try SecretSource.list(sources).map(SecretSource.read)
      files += contents
      return try contents.map(make)
    } catch {
      throw error.at(key)
    }
  }

  package func isSame(as other: Authenticator) -> Bool { settings == other.settings && files == other.files }

  /// Whether the common name of a verified certificate is a role.
  var acceptsCommonNames: Bool { providers.contains(.tls) && settings.certificateRole == .commonName }

  /// The fingerprints of the keys and OpenID issuers whose tokens it accepts.
  var signers: [String] { keys.map(\.fingerprint) + issuers.map { Digest.name(of: Array($0.key.utf8)) }.sorted() }

  /// The token keys and the rules for roles, without CAs.
  func offer(incarnation: UInt64) -> CredentialOffer {
    var issued: IssuedCredentials = IssuedCredentials(incarnation: incarnation)
    (issued.tokenKeys, issued.reservedRoles) = (keys.compactMap(\.sharedForm), settings.reservedRoles)
    (issued.roleClaim, issued.audienceClaim) = (settings.tokens.roleClaim, settings.tokens.audienceClaim)
    issued.audiences = settings.tokens.audiences
    if providers.contains(.tls) { issued.certificateRole = settings.certificateRole.rawValue }
    let hasSecretKey: Bool = issued.tokenKeys.count < keys.count
    if hasSecretKey { issued.unshared.append(CredentialOrigin.secretToken.kind) }
    if providers.contains(.basic) { issued.unshared.append(CredentialOrigin.password.kind) }
    if providers.contains(.openid) { issued.unshared.append(CredentialOrigin.openID.kind) }
    return CredentialOffer(issued, authenticates: settings.authenticates, hasSecretKey: hasSecretKey)
  }

  /// Throws an `InputError` if it proves nothing, and a `BrokerError` if that cannot be told now.
  func principal(of who: Introduction, guests: GuestIssuers = GuestIssuers()) async throws -> Principal {
    if let chain = who.guestChain { return try await principal(of: who, certified: guests.match(chain: chain), guests) }
    // A proxy that names nobody must not lend its own certificate to its client.
    let certificate = who.isProxied && who.originalRole == nil ? nil : who.certificate
    let proven: Proven = try await check(who.proof, certificate, guests)
    var (role, endMs, guest) = (proven.role, proven.endMs, proven.guest)
    var principal = Principal(address: who.address)
    principal.credential = proven.credential
    if settings.proxies.has(role) {
      principal.proxy = Name(role)
      guard let original = who.originalRole, !original.isEmpty else {
        throw InputError("the proxy role \(role) did not specify the client's role")
      }
      guard !who.isOriginalCommonName || settings.certificateRole == .commonName else {
        throw InputError(
          "the proxy identifies the client by its certificate's common name, but tlsRoleSource is not CN")
      }
      role = original
      principal.credential = who.isOriginalCommonName ? .certificate : nil
      if settings.checksOriginalProof, let proof = who.originalProof {
        let client = try await check(proof, nil, guests)
        (role, endMs, guest) = (client.role, [endMs, client.endMs].compactMap { $0 }.min(), client.guest)
        principal.credential = client.credential
      } else if let proof = who.originalProof {
        try revoked.list.check(proof, role: role, leewaySeconds: settings.leewaySeconds)
      }
      guard !settings.proxies.has(role) else {
        throw InputError("a proxy cannot act on behalf of the proxy role \(role)")
      }
    } else if who.originalRole != nil, !who.isWebSocketService, settings.authorizes {
      throw InputError("role \(role) cannot act on behalf of another role because it is not in proxyRoles")
    }
    (principal.role, principal.endMs, principal.guest) = (Name(role), endMs, guest)
    return principal
  }

  /// A client with another region's certificate stays within that region's namespaces, whichever token it presents.
  private func principal(of who: Introduction, certified: GuestIssuers.Match, _ guests: GuestIssuers) async throws
    -> Principal
  {
    var principal: Principal = Principal(role: certified.role, address: who.address)
    (principal.guest, principal.credential) = (certified.scope, .shared(by: certified.scope.region))
    if !who.proof.secret.isEmpty || certified.role == nil {
      let proven: Proven = try await check(who.proof, nil, guests)
      (principal.role, principal.endMs) = (Name(proven.role), proven.endMs)
      if let guest = proven.guest { principal.guest?.namespaces.formIntersection(guest.namespaces) }
    } else if who.certificate?.guestChain == nil {
      // Certificates are public, so only a proxy can vouch that the client has the key.
      guard let proxy = settings.proxyRole(of: who.certificate), !settings.checksOriginalProof else {
        throw InputError(
          "a client certificate needs a proxy whose role is in proxyRoles, and authenticateOriginalAuthData=false")
      }
      principal.proxy = proxy
    }
    if let role = principal.role?.text, settings.reservedRoles.has(role) {
      throw GuestIssuers.reserved(role, of: certified.scope.region)
    }
    return principal
  }

  private func check(_ proof: Proof, _ certificate: TLSPeer?, _ guests: GuestIssuers) async throws -> Proven {
    let proven: Proven = try await verify(proof, certificate, guests)
    // Another region's role of the same name has tokens of its own.
    let isIssuedHere: Bool = proven.guest == nil || proven.guest?.region == revoked.region
    try revoked.list.check(proof, role: isIssuedHere ? proven.role : nil, leewaySeconds: settings.leewaySeconds)
    return proven
  }

  /// This region's own keys take precedence over shared ones.
  private func verify(_ proof: Proof, _ certificate: TLSPeer?, _ guests: GuestIssuers) async throws -> Proven {
    func asGuest() throws -> Proven? {
      guard let match = try guests.match(proof, leewaySeconds: settings.tokens.leewaySeconds, nowMs: WallClock.nowMs()),
        let role = match.role
      else { return nil }
      guard !settings.reservedRoles.has(role) else { throw GuestIssuers.reserved(role, of: match.scope.region) }
      return (role, match.endMs, match.scope, .shared(by: match.scope.region))
    }
    // Without a provider for tokens, the client would get the anonymous role.
    if providers.isDisjoint(with: [.token, .openid]), certificate?.isVerified != true, let guest = try asGuest() {
      return guest
    }
    do {
      return try await check(proof, certificate)
    } catch let refusal as InputError {
      guard let guest = try asGuest() else { throw refusal }
      return guest
    }
  }

  private func check(_ proof: Proof, _ certificate: TLSPeer?) async throws -> Proven {
    if proof.method == "token", !providers.isDisjoint(with: [.token, .openid]) {
      let token = try Token(String(proof.secret.trimmed))
      guard let issuer = token.claims.text("iss").flatMap({ issuers[$0] }) else {
        do throws(InputError) {
          let (role, endMs): (String, Int64?) = try settings.tokens.check(token, keys: keys, nowMs: WallClock.nowMs())
          // One of the keys has signed it, so the last need not be tried again.
          return (role, endMs, nil, keyOrigins[keys.dropLast().firstIndex(where: token.isSigned) ?? keys.count - 1])
        } catch {
          guard providers.contains(.openid), let name = token.claims.text("iss") else { throw error }
          let unlisted =
            "the token's issuer \(name.shown) is not in openIDAllowedTokenIssuers, which must match exactly"
          throw InputError(keys.isEmpty ? unlisted : "\(error), and \(unlisted)")
        }
      }
      guard token.claims["exp"] != nil else { throw InputError("an OpenID token must have an expiry time") }
      let (role, endMs): (String, Int64?) = try settings.openID.rules.check(
        token, keys: await issuer.keys(id: token.header.text("kid")), nowMs: WallClock.nowMs())
      return (role, endMs, nil, .openID)
    }
    if proof.method == "basic", let passwords {
      let user: String = try await passwords.user(of: proof)
      return (user, nil, nil, .password)
    }
    if providers.contains(.tls), let certificate, certificate.isVerified {
      guard let name = settings.certificateRole.name(in: certificate) else {
        throw InputError("the certificate has no \(settings.certificateRole.rawValue)")
      }
      return (name, nil, nil, .certificate)
    }
    guard settings.anonymousRole.isEmpty else { return (settings.anonymousRole, nil, nil, .anonymous) }
    throw InputError(
      "this region requires credentials; accepted methods: \(providers.map(\.rawValue).sorted().joined(separator: ", "))"
    )
  }
}

extension [String] {
  /// Byte for byte: `contains` takes several spellings of a role for one.
  func has(_ role: String) -> Bool { contains { Name($0) == Name(role) } }
}
