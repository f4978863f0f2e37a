import TestSupport
import Testing

@testable import Transport

@Suite(.oneCore) struct CertificateRevocationTests {
  /// A root, a CA of `us`, and certificates from both.
  private func authority(in directory: TemporaryDirectory) throws -> MeshAuthority {
    let mesh = MeshAuthority(directory: directory.path)
    _ = try mesh.initialize(regions: ["us"], commonName: "root", days: 100)
    for name in ["shop@us", "ops"] {
      _ = try mesh.issuer(of: name).issueFiles(name: name, directory: directory.path, commonName: name, days: 10)
    }
    return mesh
  }

  @Test func aRevocationSurvivesAStaleFile() throws {
    try TemporaryDirectory.with { directory in
      let mesh: MeshAuthority = try authority(in: directory)
      let (list, deployed): (String, String) = (directory.file("ca.crl"), directory.file("deployed.crl"))
      let stale: String = try PrivateFile.read(list)
      let shop: [LibraryCertificate] = try LibraryCertificate.chain(in: directory.file("shop@us.crt"))
      _ = try mesh.revoke(directory.file("shop@us.crt"))
      try PrivateFile.write(PrivateFile.read(list), to: deployed, mode: 0o644)
      var configuration = TLSConfiguration(trustRootsFile: directory.file("ca.crt"))
      configuration.rules.revocationsFile = deployed
      let running = try TLSContext(configuration, role: .client)

      for file in [list, deployed] { try PrivateFile.write(stale, to: file, mode: 0o644) }
      let stoppedMeanwhile = try TLSContext(configuration, role: .client)
      try running.reload()
      configuration.rules.revocationsFile = list
      let restarted = try TLSContext(configuration, role: .client)
      for context in [running, stoppedMeanwhile, restarted] {
        let isRevoked: Bool? = context.current.revocations?.contains(shop[0].handle)
        #expect(isRevoked == true)
      }
      _ = try mesh.revoke(directory.file("ops.crt"))
      #expect(try shop[0].isRevoked(by: PrivateFile.read(list)))
    }
  }

  @Test func predecessorsAreRevokedButSuccessorsAreNot() throws {
    try TemporaryDirectory.with { directory in
      let mesh: MeshAuthority = try authority(in: directory)
      let (file, copy): (String, String) = (directory.file("shop@us.crt"), directory.file("copy.crt"))
      var all: [LibraryCertificate] = try [LibraryCertificate.chain(in: file)[0]]
      for _ in 0..<3 {
        _ = try mesh.renew(file, isForced: true)
        all.append(try LibraryCertificate.chain(in: file)[0])
      }
      let serials: [String] = try all.map { try $0.serialNumber() }
      try PrivateFile.write(all[1].pem(), to: copy, mode: 0o644)
      #expect(try mesh.revoke(copy).predecessors == [serials[0]])
      let afterCopy: [Bool] = try all.map { try mesh.isRevoked([$0]) }
      #expect(afterCopy == [true, true, false, false])
      #expect(try mesh.revoke(file).predecessors == [serials[2]])
      let afterFile: [Bool] = try all.map { try mesh.isRevoked([$0]) }
      #expect(afterFile == [true, true, true, true])
    }
  }
}
