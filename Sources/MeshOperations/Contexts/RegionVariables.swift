import AdminClient
import Credentials
import Inputs
import Transport

/// The environment variables that select a region and an identity. Secrets have no flags, because `ps` shows flags.
package struct RegionVariables: Sendable {
  private let value: @Sendable (String) -> String?

  /// - Parameter value: returns a variable, or nil if it is unset or empty.
  package init(_ value: @escaping @Sendable (String) -> String?) { self.value = value }

  var context: String? { value("MERIDIAN_CONTEXT") }

  func url(_ address: RegionAddress) -> String? { value(address.variable) }

  /// The name of the variable that supplies the credential, if any.
  package var credentialVariable: String? { ["MERIDIAN_TOKEN", "MERIDIAN_AUTH_PLUGIN"].first { value($0) != nil } }

  /// The regions in `MERIDIAN_ADMIN_URL`. A host without a scheme is another broker of the region before it.
  var adminURLs: [String] {
    ListText.read(url(.admin) ?? "").reduce(into: []) { urls, item in
      if urls.isEmpty || item.contains("://") { urls.append(item) } else { urls[urls.count - 1] += "," + item }
    }
  }

  /// Returns `base` with each setting replaced that a variable sets.
  package func identity(over base: AdminIdentity = AdminIdentity()) throws(InputError) -> AdminIdentity {
    var tls = base.tls
    if let trust = value("MERIDIAN_TLS_TRUST") { tls.trustRootsFile = trust }
    guard credentialVariable != nil else { return AdminIdentity(base.credential, tls: tls) }
    let token = value("MERIDIAN_TOKEN")
    let credential = try ClientCredential(
      plugin: token == nil ? value("MERIDIAN_AUTH_PLUGIN") : "token",
      parameters: token ?? value("MERIDIAN_AUTH_PARAMS"))
    return AdminIdentity(credential, tls: tls)
  }
}
