import Catalog
import Credentials
import TestSupport
import Testing
import Transport

@testable import Access

@Suite(.oneCore) struct SharedCredentialTests {
  private let shared = try! NamespaceName("acme/shared")
  private let other = try! NamespaceName("acme/other")
  private let pair = try! TokenKey.make(.es256)
  private let authority = try! CertificateAuthority()
  private let ownSecret = [UInt8](repeating: 7, count: 32)
  private var issued = IssuedCredentials(incarnation: 1)
  private var settings = AccessConfiguration()

  init() {
    (issued.tokenKeys, issued.authorities) = ([Base64.encode(pair.verifying)], [authority.certificatePEM])
    (issued.certificateRole, issued.reservedRoles) = ("CN", ["their-broker"])
    (settings.authenticates, settings.authorizes, settings.providers) = (true, true, ["token", "tls"])
    (settings.superUsers, settings.proxies, settings.replicators) = (["root"], ["gate"], ["ap=link"])
    (settings.observers, settings.secretKeys) = (["shop"], "data:;base64," + Base64.encode(ownSecret))
  }

  private func doorkeeper() throws -> Doorkeeper {
    let doorkeeper = Doorkeeper()
    try doorkeeper.use(Authenticator(settings))
    doorkeeper.use(guests: GuestIssuers([shared: ["us": SharedIssuer(current: issued)]]))
    return doorkeeper
  }

  private func principal(_ who: Introduction) async -> Principal? { try? await doorkeeper().authenticate(who, for: "") }

  private func token(_ role: String, _ more: JSONFields = [:], key: TokenKey? = nil) throws -> Introduction {
    var claims = more
    claims["sub"] = .string(role)
    let text = try Token.make(claims, key: key ?? TokenKey(.private, pair.signing))
    return Introduction(Proof(method: "token", secret: text.utf8), certificate: nil, address: "")
  }

  private func certificate(_ role: String) throws -> Introduction {
    var peer = TLSPeer()
    peer.guestChain = try authority.issue(commonName: role).certificatePEM
    return Introduction(Proof(field: nil), certificate: peer, address: "")
  }

  @Test(arguments: ["shop", "root", "gate", "link", "their-broker"])
  func onlyApplicationsAreAccepted(role: String) async throws {
    for who in try [token(role), certificate(role)] {
      #expect(await principal(who).map(\.guest?.namespaces) == (role == "shop" ? .some([shared]) : .none))
    }
  }

  @Test(arguments: [true, false]) mutating func noSettingOrGrantWidensTheScope(authorizes: Bool) throws {
    var (policies, grants) = (NamespacePolicies(), AuthPolicies())
    grants.namespaceAuth = ["*": ["produce", "consume", "functions", "sources", "sinks"]]
    (policies.authPolicies, policies.replicationClusters) = (grants, ["ap"])
    (settings.authorizes, settings.allowsWildcards) = (authorizes, true)
    let authorizer = GuestAuthorizer(
      settings: settings, guest: .init(region: "us", namespaces: [shared]), namespace: policies)
    func allowed(_ role: String, _ namespace: NamespaceName) -> [Permission.Action] {
      Permission.Action.allCases.filter { authorizer.allows(role, Permission($0, namespace)) }
    }
    #expect(allowed("shop", shared) == [.probe, .lookUp, .produce, .consume])
    #expect(
      [allowed("shop", other), allowed("ap", shared), allowed("root", shared)] == [[.probe], [.probe], [.probe]])
  }

  @Test mutating func refusalsAreEnforcedEvenIfOthersAreOnlyLogged() async throws {
    settings.onlyLogs = true
    let (doorkeeper, guest) = (try doorkeeper(), try certificate("shop"))
    let admitted = try await doorkeeper.authenticate(guest, for: "")
    #expect(throws: BrokerError.self) { try doorkeeper.require(Permission(.operate), of: admitted, by: nil) }
    #expect(try await principal(certificate("root")) == nil)
  }

  @Test mutating func theIssuersAudienceAndExpiryApply() async throws {
    issued.audiences = ["us"]
    #expect(try await principal(token("shop", ["aud": .string("us")])) != nil)
    #expect(try await principal(token("shop", ["aud": .string("wiki")])) == nil)
    #expect(try await principal(token("shop", ["aud": .string("us"), "exp": .integer(1)])) == nil)
  }

  @Test func aLocalTokenDoesNotLiftTheLimitOfASharedCertificate() async throws {
    let local = try token("app", key: TokenKey(.secret, ownSecret))
    var who = try certificate("shop")
    who.proof = local.proof
    #expect(await principal(who)?.guest?.namespaces == [shared])
    var own = Principal(role: "app")
    own.credential = .secretToken
    #expect(await principal(local) == own)
  }

  @Test(arguments: ["gate", "app"]) func onlyAProxyVouchesForACertificate(sender: String) async throws {
    var who = Introduction(Proof(field: nil), certificate: TLSPeer(commonName: sender, isVerified: true), address: "")
    (who.isProxied, who.forwardedGuestChain) = (true, try certificate("shop").guestChain)
    #expect(await principal(who)?.role?.text == (sender == "gate" ? "shop" : nil))
  }

  @Test func aSecretKeyIsNeitherOfferedNorAccepted() throws {
    let offer = try doorkeeper().offer(incarnation: 1)
    #expect(offer.hasSecretKey && offer.credentials.isEmpty)
    var secret = issued
    secret.tokenKeys = [Base64.encode(ownSecret)]
    #expect(throws: PolicyError.self) { try GuestIssuers.validate(SharedIssuer(current: secret)) }
  }

  @Test func onlyAKnownIssuerIsExtendedToANamespace() throws {
    let record = SharedIssuer(current: issued)
    let issuers = GuestIssuers([other: ["us": record]])
    let chain = try #require(try certificate("shop").guestChain)
    #expect(
      try issuers.extended(to: shared, with: ["us": record])?.match(chain: chain).scope.namespaces == [other, shared])
    #expect(issuers.extended(to: shared, with: ["eu": record]) == nil)
  }

  @Test func authoritiesAreNotSharedWithoutTheirRevocations() {
    var large = issued
    large.revocations = [String(repeating: "x", count: IssuedCredentials.maximumCertificateBytes)]
    #expect(large.withinLimits().authorities.isEmpty && large.withinLimits().tokenKeys == issued.tokenKeys)
    #expect(throws: PolicyError.self) { try GuestIssuers.validate(SharedIssuer(current: large)) }
  }

  @Test(arguments: UInt64(0)..<4) func aDamagedChainProvesNoOtherRole(seed: UInt64) throws {
    let issuers = GuestIssuers([shared: ["us": SharedIssuer(current: issued)]])
    let chain = Array(try #require(try certificate("shop").guestChain).utf8)
    var state = seed
    for _ in 0..<200 {
      state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      var damaged = chain
      damaged[Int(state >> 33) % chain.count] = UInt8(state >> 57)
      #expect([nil, "shop"].contains(try? issuers.match(chain: String(decoding: damaged, as: UTF8.self)).role))
    }
  }
}
