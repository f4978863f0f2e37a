import MeshOperations

/// A directory for each role of a region, with only that role's credentials. Everything blocks.
package struct RoleDirectories {
  private let path: String

  package init(_ path: String) { self.path = path }

  package func issue(from keys: KeyRing, rules: SecretIssuer.Rules) throws {
    let issuer = SecretIssuer(keys, rules: rules)
    // One role's problem must not let the others' certificates expire.
    var problems: [String] = []
    for (part, folder, paths) in Self.layout(keys.region) {
      let files = SecretFiles(directory: "\(path)/\(folder)", paths: paths)
      do {
        var values: SecretValues = try files.read()
        try issuer.fill(part, in: &values)
        // Only the directories with a certificate have this file.
        values[text: "ca.crl"] = try keys.trusted(folder.hasSuffix("inside") ? "inside-ca.crl" : "ca.crl").joined()
        for (name, text) in values where name.hasSuffix(".token") && text.last != 0x0A { values[name] = text + [0x0A] }
        try files.write(values)
      } catch {
        problems.append("\(files.directory): \(error)")
      }
    }
    guard problems.isEmpty else { throw MeshError(lines: problems) }
  }

  private static func layout(_ region: String) -> [(SecretIssuer.Part, folder: String, paths: [String: String])] {
    func plain(_ names: String...) -> [String: String] { Dictionary(uniqueKeysWithValues: zip(names, names)) }
    func certificate(_ name: String) -> [String: String] {
      ["tls.crt": name + ".crt", "tls.key": name + ".key", "ca.crt": "ca.crt", "ca.crl": "ca.crl"]
    }
    return [
      (.trust, "bookie", plain("mesh.public", "revoked.crl")),
      (.trust, "broker", plain("mesh.public", "region.public", "revoked.crl")),
      (.trust, "proxy", plain("mesh.public", "revoked.crl")),
      (.insideEtcd, "etcd/inside", certificate("etcd")),
      (.insideBookie, "bookie/inside", certificate("bookie")),
      (.insideBroker, "broker/inside", certificate("broker")),
      (.insideProxy, "proxy/inside", certificate("proxy")),
      (.brokerTLS, "broker", certificate(region)),
      (.proxyTLS, "proxy", certificate("proxy@\(region)")),
      (.brokerToken, "broker", plain("broker.token")),
      (.admin, "admin", plain("admin.token", "ca.crt")),
    ]
  }
}
