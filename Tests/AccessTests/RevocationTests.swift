import Catalog
import Credentials
import EventLoops
import TestSupport
import Testing

@testable import Access

@Suite(.oneCore) struct RevocationTests {
  private let own = try! TokenKey.make(.es256)
  private let foreign = try! TokenKey.make(.es256)
  private let doorkeeper = Doorkeeper()
  private var settings = AccessConfiguration()
  private var issued = IssuedCredentials(incarnation: 1)

  init() throws {
    (settings.authenticates, settings.providers, settings.anonymousRole) = (true, ["token"], "guest")
    (settings.publicKeys, settings.proxies) = ("data:;base64," + Base64.encode(own.verifying), ["gate"])
    issued.tokenKeys = [Base64.encode(foreign.verifying), Base64.encode(own.verifying)]
    try doorkeeper.use(Authenticator(settings))
    share(SharedIssuer(current: issued))
  }

  private func share(_ record: SharedIssuer, of region: String = "eu") {
    doorkeeper.use(guests: GuestIssuers([.publicDefault: [region: record]]))
  }

  private func list(_ entries: Revocation..., atMs: Int64 = 1) throws -> RevocationList {
    try entries.reduce(into: RevocationList()) { try $0.add($1, nowMs: atMs, expiredBeforeMs: 0) }
  }

  private func token(_ role: String, _ more: JSONFields = [:], key: [UInt8]? = nil) throws -> String {
    var claims = more
    claims["sub"] = .string(role)
    return try Token.sign(claims, key: TokenKey(.private, key ?? own.signing))
  }

  private func accepts(_ text: String, onBehalfOf client: String? = nil) async -> Bool {
    var who = Introduction(Proof(method: "token", secret: text.utf8), certificate: nil, address: "")
    if let client { (who.originalRole, who.originalProof) = ("shop", Proof(method: "token", secret: client.utf8)) }
    return (try? await doorkeeper.authenticate(who, for: "")) != nil
  }

  @Test func newTokensHaveAnIssueTimeAndAUniqueID() throws {
    let startMs = WallClock.nowMs() - 1000
    let tokens = try (0..<2).map { _ in try Token(Token.make([:], key: TokenKey(.private, own.signing))) }
    #expect(Set(tokens.compactMap { $0.claims.text("jti") }).count == 2)
    #expect((startMs...WallClock.nowMs()).contains(try #require(tokens[0].issuedAtMs)))
  }

  @Test(arguments: [true, false]) mutating func noOtherSignatureProxyOrReloadEvadesIt(checksOriginal: Bool) async throws
  {
    let (leaked, signedAgain, other) = try (token("shop"), token("shop"), token("shop", ["jti": .string("b")]))
    try #require(leaked != signedAgain)
    doorkeeper.use(
      revocations: try list(.token(id: Token(leaked).id, expiresAtMs: nil), .token(id: "a", expiresAtMs: nil)), of: "us"
    )
    (settings.checksOriginalProof, settings.observers) = (checksOriginal, ["reloaded"])
    try doorkeeper.use(Authenticator(settings))
    for text in [leaked, signedAgain, leaked + "\n", try token("shop", ["jti": .string("a")]), other] {
      #expect(await accepts(text) == (text == other))
      #expect(try await accepts(token("gate"), onBehalfOf: text) == (text == other))
    }
  }

  @Test func aRoleLosesTheOldTokensOfThisRegionOnly() async throws {
    let (role, lookalike) = ("caf\u{E9}", "cafe\u{301}")
    let (kept, guest) = try (token(role, ["iat": .integer(5)]), token(role, key: foreign.signing))
    doorkeeper.use(
      revocations: try list(.role(role, issuedBeforeMs: 10_000, kept: [TokenIdentity(Token(kept), role: role)])),
      of: "us")
    for text in try [token(role), token(role, ["iat": .integer(9)]), token(role, ["iat": .string("11")])] {
      #expect(await !accepts(text))
    }
    for text in try [kept, guest, token(role, ["iat": .integer(10)]), token(lookalike)] { #expect(await accepts(text)) }
    share(SharedIssuer(lost: [issued]), of: "us")
    #expect(await !accepts(guest))
  }

  @Test mutating func anIssueTimeInTheFutureCountsAsOld() async throws {
    let nowMs = WallClock.nowMs()
    let (ahead, inMs) = try (
      token("shop", ["iat": .integer(nowMs / 1000 + 600)]), token("shop", ["iat": .integer(nowMs)])
    )
    doorkeeper.use(revocations: try list(.role("shop", issuedBeforeMs: nowMs, kept: [])), of: "us")
    for text in [ahead, inMs] { #expect(await !accepts(text)) }
    #expect(try await accepts(token("other", ["iat": .integer(nowMs)])))
    settings.tokens.leewaySeconds = 700
    try doorkeeper.use(Authenticator(settings))
    #expect(await accepts(ahead))
  }

  @Test(arguments: ["12345", "-1", "0.50", "123456789012345678901234567890"])
  func aNumericIDIsRevoked(id: String) async throws {
    let claims = try #require(JSONFields(json: Array("{\"jti\":\(id)}".utf8)))
    doorkeeper.use(revocations: try list(.token(id: id, expiresAtMs: nil)), of: "us")
    #expect(try await !accepts(token("shop", claims)))
    #expect(try await accepts(token("shop", ["jti": .integer(7)])))
  }

  @Test func oneRoundOfCopiesMakesRegionsWithACommonSignerAgree() {
    let kept = TokenIdentity(id: "k", role: "r", issuedAtMs: 1)
    let choices: [[Revocation]] = [
      [], [.token(id: "k", expiresAtMs: nil)], [.token(id: "expired", expiresAtMs: 1)],
      [.role("r", issuedBeforeMs: 5, kept: [kept])], [.role("r", issuedBeforeMs: 3, kept: [])],
    ]
    let signers: [[String]] = [["a"], ["a", "b"], ["b"], ["c"]]
    for first in choices {
      for second in choices {
        var regions = signers.indices.map { RegionRevocations(region: "\($0)", clockMs: 1 << 40) }
        for index in signers.indices { regions[index].signers = signers[index] }
        (regions[0].revocations, regions[2].revocations) = (first, second)
        for missing in MissingRevocations.find(among: regions) {
          #expect(missing.region != "3" && !missing.sources.isEmpty && !missing.entries.contains(choices[2][0]))
          regions[Int(missing.region)!].revocations += missing.entries
        }
        #expect(MissingRevocations.find(among: regions).isEmpty)
        let isRevoked = RevocationList(merging: first + second).revokes(kept)
        for region in regions.prefix(3) {
          #expect(RevocationList(merging: region.revocations).revokes(kept) == isRevoked)
        }
      }
    }
  }

  @Test func aSharedRevocationOutlastsStaleAnswersAndARebuild() async throws {
    var (revoking, rebuilt) = (issued, issued)
    (revoking.revokedTokens, rebuilt.incarnation) = (try list(.role("shop", issuedBeforeMs: 1, kept: [])), "2")
    var record = SharedIssuer(current: issued)
    for report in [revoking, issued, rebuilt] {
      record = record.following(report)
      share(record)
      #expect(try await !accepts(token("shop", key: foreign.signing)))
      #expect(try await accepts(token("shop")))
    }
    rebuilt.revokedTokens = revoking.revokedTokens
    #expect(record.following(rebuilt) == SharedIssuer(current: rebuilt))
  }

  @Test func aListRevokesExactlyWhatItsRevocationsDo() throws {
    let tokens = [nil, 1, 2, 3].enumerated().map { TokenIdentity(id: "\($0)", role: "r", issuedAtMs: $1) }
    let all: [Revocation] =
      (1...3).flatMap { time in
        (0...4).map { .role("r", issuedBeforeMs: time, kept: Array(tokens.dropFirst($0).prefix(2))) }
      }
      + [.token(id: "3", expiresAtMs: nil), .token(id: "3", expiresAtMs: 9)]
    for first in all {
      for second in all {
        let both = try list(first, second)
        #expect(tokens.map(both.revokes) == tokens.map { first.applies(to: $0) || second.applies(to: $0) })
        #expect(both.covers(first) && both.covers(second))
        #expect(try PolicyJSON.decode(RevocationList.self, from: PolicyJSON.encode(both), what: "list") == both)
      }
    }
  }

  @Test func aFullListRefusesTokensButAcceptsRolesAndDropsWhatHasExpired() throws {
    var list = RevocationList()
    func add(_ number: Int, expiredBeforeMs: Int64 = 0) throws {
      let id = String(repeating: "x", count: 2000) + "\(number)"
      try list.add(.token(id: id, expiresAtMs: 5), nowMs: 1, expiredBeforeMs: expiredBeforeMs)
    }
    #expect(throws: PolicyError.self) { for number in 0..<30 { try add(number) } }
    #expect(list.entries.count == 20)
    try list.add(.role(String(repeating: "r", count: 2000), issuedBeforeMs: 1, kept: []), nowMs: 1, expiredBeforeMs: 0)
    try add(99, expiredBeforeMs: 6)
    #expect(list.entries.count == 2 && list.revision == 22)
  }

  @Test(arguments: ["{}", #"{"id":""}"#, #"{"role":"r"}"#, #"{"id":"a","role":"r","issuedBeforeMs":1}"#])
  func anAmbiguousRevocationIsRefused(json: String) {
    #expect(throws: (any Error).self) { try PolicyJSON.decode(Revocation.self, from: Array(json.utf8), what: "body") }
  }
}
