import Commands
import Credentials
import EventLoops
import Glibc
import Inputs

/// `meridian tokens`: keys and tokens, in the forms and with the long flags of `pulsar tokens`.
struct TokensCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "tokens", abstract: "Create, validate and revoke authentication tokens.",
    discussion: "Example: meridian tokens create --secret-key secret.key --subject shop --expiry-time 30d",
    subcommands: [
      CreateSecretKey.self, CreateKeyPair.self, Create.self, Show.self, Validate.self, Revoke.self, Revocations.self,
      Unrevoke.self,
    ])

  struct CreateSecretKey: ParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "create-secret-key", "Create a secret key that signs and verifies tokens.",
      example: "tokens create-secret-key --output secret.key")
    @Option(name: .shortAndLong, help: "File to write the key to; it must not already exist.") var output: PathArgument?
    @Flag(name: .shortAndLong, help: "Encode the key in Base64, and print it unless --output is given.") var base64 =
      false
    @Option(name: [.customShort("a"), .long], help: "HS256, HS384 or HS512.") var signatureAlgorithm = "HS256"

    func run() throws {
      let key = try TokenKey.make(algorithm(signatureAlgorithm, isSymmetric: true)).signing
      if let output { return try save(base64 ? Array(Base64.encode(key).utf8) : key, to: output, mode: 0o600) }
      guard base64 else { throw ValidationError("specify --output, or --base64 to print the key") }
      print(Base64.encode(key))
    }
  }

  struct CreateKeyPair: ParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "create-key-pair", "Create a private key to sign tokens and a public key to verify them.",
      example: "tokens create-key-pair --output-private-key private.key --output-public-key public.key")
    @Option(help: "File to write the private key to; it must not already exist.") var outputPrivateKey: PathArgument
    @Option(help: "File to write the public key to; it must not already exist.") var outputPublicKey: PathArgument
    @Option(name: [.customShort("a"), .long], help: "RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384 or ES512.")
    var signatureAlgorithm = "RS256"

    func run() throws {
      let key = try TokenKey.make(algorithm(signatureAlgorithm, isSymmetric: false))
      try save(key.signing, to: outputPrivateKey, mode: 0o600)
      do { try save(key.verifying, to: outputPublicKey, mode: 0o644) } catch {
        unlink(outputPrivateKey.path)
        throw error
      }
    }
  }

  struct Create: ParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "create", "Create a token and print it.",
      example: "tokens create --secret-key secret.key --subject shop --expiry-time 30d")
    @Option(name: .shortAndLong, help: "Role (subject) that the token is issued for.") var subject: String
    @Option(name: .shortAndLong, help: "Validity period, such as 30d; if omitted, the token never expires.")
    var expiryTime: RelativeTime?
    @Option(help: "Audience of the token (see the tokenAudience setting).") var audience: String?
    @Option(help: "File containing the secret key to sign with.") var secretKey: String?
    @Option(help: "File containing the private key to sign with.") var privateKey: String?
    @Option(
      name: [.customShort("a"), .long],
      help: "Signature algorithm, such as RS512; defaults to the first that matches the key's type.")
    var signatureAlgorithm: String?
    @Option(
      name: .shortAndLong, help: "Write the token to this new file, readable only by its owner, instead of printing it."
    )
    var output: PathArgument?

    func run() throws {
      guard !subject.isEmpty else { throw ValidationError("--subject is empty") }
      var claims: JSONFields = ["sub": .string(subject)]
      claims["aud"] = audience.map { .string($0) }
      claims["exp"] = expiryTime.map { .integer(WallClock.nowMs() / 1000 + $0.seconds) }
      let token = try Token.make(
        claims, key: key(secretKey, or: privateKey, .private) { try TokenKey($0, $1) },
        algorithm: signatureAlgorithm.map { try algorithm($0, isSymmetric: secretKey != nil) })
      if let output { try save(Array("\(token)\n".utf8), to: output, mode: 0o600) } else { print(token) }
    }
  }

  struct Input: ParsableArguments {
    @Option(name: [.customShort("f"), .long], help: "File containing the token; defaults to standard input.")
    var tokenFile: PathArgument?
    func token() throws -> Token {
      try Token(String((tokenFile.map { try TextFile.read($0.path) } ?? readLine() ?? "").trimmed))
    }
  }

  struct Show: ParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "show", "Print a token's contents and id without validating it.", example: "tokens show -f shop.token")
    @OptionGroup var input: Input

    func run() throws {
      let token = try input.token()
      try JSONOutput.print(
        ["header": .object(token.header), "claims": .object(token.claims), "id": .string(token.id)] as JSONFields)
    }
  }

  struct Validate: ParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "validate", "Check a token's signature and validity period, and print its claims. Revocations are not checked.",
      example: "tokens validate --secret-key secret.key -f shop.token")
    @OptionGroup var input: Input
    @Option(help: "File containing the secret key.") var secretKey: String?
    @Option(help: "File containing the public key.") var publicKey: String?

    func run() throws {
      let (keys, token) = try (key(secretKey, or: publicKey, .public, TokenKey.all), input.token())
      _ = try TokenRules().check(token, keys: keys, nowMs: WallClock.nowMs())
      try JSONOutput.print(token.claims)
    }
  }

  private static func algorithm(_ name: String, isSymmetric: Bool) throws -> TokenAlgorithm {
    let possible = TokenAlgorithm.allCases.filter { $0.isSymmetric == isSymmetric }
    if let found = possible.first(where: { $0.rawValue == name.uppercased() }) { return found }
    throw ValidationError("--signature-algorithm must be one of \(possible.map(\.rawValue).joined(separator: ", "))")
  }

  private static func key<Keys>(
    _ secret: String?, or other: String?, _ kind: TokenKey.Kind, _ read: (TokenKey.Kind, [UInt8]) throws -> Keys
  ) throws -> Keys {
    guard let source = secret ?? other, secret == nil || other == nil else {
      throw ValidationError("specify either --secret-key or --\(kind)-key")
    }
    let kind = secret == nil ? kind : .secret
    do { return try read(kind, SecretSource.read(source)) } catch let error as InputError {
      throw error.at("--\(kind)-key")
    }
  }

  /// Never over another key: every token of that one would be lost.
  private static func save(_ bytes: [UInt8], to file: PathArgument, mode: mode_t) throws {
    let descriptor = open(file.path, O_WRONLY | O_CREAT | O_EXCL, mode)
    guard descriptor >= 0, write(descriptor, bytes, bytes.count) == bytes.count, close(descriptor) == 0 else {
      throw CommandFailure("cannot create \(file.path): \(String(cString: strerror(errno)))")
    }
  }
}
