import FoundationEssentials
import Glibc
import Transport

/// Real certificates for the links, made once in a process and removed at its end.
enum Certificates {
  private static let directory = FileManager.default.temporaryDirectory.path + "/meridian-simulation-\(UUID())"

  private static let all = Result {
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    atexit { try? FileManager.default.removeItem(atPath: Certificates.directory) }
    let authority = try CertificateAuthority()
    let root = directory + "/ca.crt"
    try Data(authority.certificatePEM.utf8).write(to: URL(fileURLWithPath: root))
    var all: [String: TLSConfiguration] = [:]
    for name in MeshShape.names + [Intruder.name, MeshShape.witness] {
      let files = try authority.issueFiles(
        name: name, directory: directory, commonName: name,
        dnsNames: (1...3).map { "\(name)-broker-\($0)" } + [Mix.sharedAddress.host],
        ipAddresses: [])
      all[name] = TLSConfiguration(
        certificateChainFile: files.certificateFile, privateKeyFile: files.privateKeyFile, trustRootsFile: root)
    }
    return all
  }

  static func of(_ name: String) throws -> TLSConfiguration {
    guard let files = try all.get()[name] else { throw Violation("\(name) has no certificate") }
    return files
  }
}
