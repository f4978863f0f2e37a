import AdminClient
import Credentials
import MeshOperations
import Transport

/// The keys of a local mesh with authentication, and the token of its superuser.
package struct MeshTokens: Sendable {
  private static let superuser = "admin"
  private let directory: MeshDirectory

  package init(in directory: MeshDirectory) { self.directory = directory }

  /// Makes them, unless the last one is there. Blocks.
  func make() throws {
    guard try !PrivateFile.exists(directory.adminToken), let algorithm = TokenAlgorithm(rawValue: "ES256") else {
      return
    }
    let key = try TokenKey.make(algorithm)
    try PrivateFile.write(Self.pem("PRIVATE", key.signing), to: directory.signingKey, mode: 0o600)
    try PrivateFile.write(Self.pem("PUBLIC", key.verifying), to: directory.verifyingKey, mode: 0o644)
    let token = try Token.make(["sub": .string(Self.superuser)], key: TokenKey(.private, key.signing))
    try PrivateFile.write(token + "\n", to: directory.adminToken, mode: 0o600)
  }

  /// The superuser; a stranger if the mesh has no tokens.
  package var identity: AdminIdentity {
    guard (try? PrivateFile.exists(directory.adminToken)) == true else { return AdminIdentity() }
    return AdminIdentity(try? ClientCredential(plugin: "token", parameters: adminTokenURL))
  }

  package var adminTokenURL: String { StoredContext.fileURL(directory.adminToken) }

  /// What a process asks of its clients.
  var settings: [String: String] {
    [
      "authenticationEnabled": "true", "authorizationEnabled": "true", "authenticationProviders": "token,tls",
      "tokenPublicKey": StoredContext.fileURL(directory.verifyingKey), "superUserRoles": Self.superuser,
    ]
  }

  private static func pem(_ kind: String, _ key: [UInt8]) -> String {
    "-----BEGIN \(kind) KEY-----\n\(Base64.encode(key))\n-----END \(kind) KEY-----\n"
  }
}
