import Access
import Credentials

/// The token key of one life of a region. Only applications have tokens: operators and links are anonymous superusers.
struct TokenIssuer {
  static let role: String = "shop"

  let token: String
  private let publicKey: [UInt8]

  init() throws {
    let pair: (signing: [UInt8], verifying: [UInt8]) = try TokenKey.make(.es256)
    token = try Token.make(["sub": .string(Self.role)], key: TokenKey(.private, pair.signing))
    publicKey = pair.verifying
  }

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
