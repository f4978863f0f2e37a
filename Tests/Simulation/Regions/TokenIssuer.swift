import Access
import Credentials

/// The token key of one life of a region. Only applications have tokens: operators and links are anonymous superusers.
struct TokenIssuer {
  static let role: String = "shop"

  let token: String
  private let key: TokenKey
  private let publicKey: [UInt8]

  init() throws {
    let pair: (signing: [UInt8], verifying: [UInt8]) = try TokenKey.make(.es256)
    key = try TokenKey(.private, pair.signing)
    token = try Token.sign(["sub": .string(Self.role)], key: key)
    publicKey = pair.verifying
  }

  func sign(_ claims: JSONFields) throws -> String { try Token.sign(claims, key: key) }

  func makeDoorkeeper() throws -> Doorkeeper {
    var settings: AccessConfiguration = AccessConfiguration()
    (settings.authenticates, settings.authorizes, settings.providers) = (true, true, ["token"])
    (settings.anonymousRole, settings.superUsers) = ("operator", ["operator"])
    settings.publicKeys = "data:;base64,\(Base64.encode(publicKey))"
    let doorkeeper: Doorkeeper = Doorkeeper()
    try doorkeeper.use(Authenticator(settings))
    return doorkeeper
  }
}
