import AdminClient
import Catalog
import Credentials
import HTTP
import Inputs
import Transport

/// The addresses of a region and the files that hold the credentials for it. It contains no secrets itself.
package struct StoredContext: Codable, Equatable, Sendable {
  package var name: String
  package var adminUrl: String
  package var serviceUrl: String?
  package var tokenFile: String?
  package var tlsTrust: String?
  package var tlsCert: String?
  package var tlsKey: String?

  package enum CodingKeys: String, CodingKey, CaseIterable {
    case name, adminUrl, serviceUrl, tokenFile, tlsTrust, tlsCert, tlsKey
  }

  package init(name: String, adminUrl: String) {
    self.name = name
    self.adminUrl = adminUrl
  }

  /// Checks a name. Commas and `=` are excluded because commands accept lists of names and `name=URL`.
  package static func checkName(_ name: String) throws(InputError) {
    let isValid =
      (1...100).contains(name.utf8.count) && name.first != "-"
      && name.unicodeScalars.allSatisfy {
        $0.isASCII && (Character($0).isLetter || Character($0).isNumber || "-_.".unicodeScalars.contains($0))
      }
    guard isValid else {
      throw InputError(
        "invalid context name \(name.shown): expected up to 100 letters, digits, `-`, `_` or `.`, such as us-east")
    }
  }

  /// Checks the settings without reading the files.
  func validate() throws(InputError) {
    try Self.checkName(name)
    do throws(InputError) {
      _ = try InputError.naming("adminUrl", adminUrl, RegionAddress.admin.normalized)
      if let serviceUrl { _ = try InputError.naming("serviceUrl", serviceUrl, RegionAddress.service.normalized) }
      guard (tlsCert == nil) == (tlsKey == nil) else { throw InputError("tlsCert and tlsKey must be set together") }
      // A relative path would select a different file in each working directory.
      for case let path? in [tokenFile, tlsTrust, tlsCert, tlsKey] where !path.hasPrefix("/") {
        throw InputError("tokenFile, tlsTrust, tlsCert and tlsKey must be absolute paths")
      }
    } catch {
      throw error.at("context \(name)")
    }
  }

  func url(_ address: RegionAddress) -> String? { address == .admin ? adminUrl : serviceUrl }

  /// The `file://` URL of an absolute path.
  package static func fileURL(_ path: String) -> String {
    "file://"
      + path.split(separator: "/", omittingEmptySubsequences: false).map { PercentCoding.encode(String($0)) }.joined(
        separator: "/")
  }

  /// The region as this context describes it, ignoring flags and environment variables.
  package func endpoint() throws -> RegionEndpoint {
    var credential: ClientCredential?
    if let tokenFile {
      credential = try ClientCredential(plugin: "token", parameters: Self.fileURL(tokenFile))
    } else if let tlsCert, let tlsKey {
      let files = try PolicyJSON.encode(["tlsCertFile": tlsCert, "tlsKeyFile": tlsKey])
      credential = try ClientCredential(plugin: "tls", parameters: String(decoding: files, as: UTF8.self))
    }
    let tls = TLSConfiguration(certificateChainFile: tlsCert, privateKeyFile: tlsKey, trustRootsFile: tlsTrust)
    return RegionEndpoint(
      name: name, adminURL: adminUrl, serviceURL: serviceUrl, identity: AdminIdentity(credential, tls: tls))
  }
}
