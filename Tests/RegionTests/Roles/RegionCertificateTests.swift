@testable import Region
import Foundation
import TestSupport
import Testing

@Suite(.oneCore) struct RegionCertificateTests {
  @Test(arguments: ["localhost", "127.0.0.1", "10.0.0.21", "::1", "broker.example.org"])
  func isForTheAddressThatClientsAreTold(_ address: String) throws {
    try TemporaryDirectory.with { directory in
      let certificate = RegionCertificate(cluster: "us", directory: directory.file("certs"), address: address)
      try certificate.renew()
      let made = try Data(contentsOf: URL(fileURLWithPath: certificate.certificateFile))
      try certificate.renew()
      #expect(try Data(contentsOf: URL(fileURLWithPath: certificate.certificateFile)) == made)
      let moved = RegionCertificate(cluster: "us", directory: directory.file("certs"), address: "10.9.9.9")
      try moved.renew()
      #expect(try Data(contentsOf: URL(fileURLWithPath: certificate.certificateFile)) != made)
    }
  }

  @Test func isLookedIntoOnceAnHourOrWhenItsFilesChange() throws {
    try TemporaryDirectory.with { directory in
      let certificate = RegionCertificate(cluster: "us", directory: directory.file("certs"), address: "localhost")
      let looks = try [0, 3_000, 3_599_999, 3_600_000, 3_603_000].map(certificate.renewIfDue)
      #expect(looks == [true, false, false, true, false])
      try FileManager.default.removeItem(atPath: certificate.certificateFile)
      try certificate.renewIfDue(nowMs: 3_606_000)
      #expect(FileManager.default.fileExists(atPath: certificate.certificateFile))
    }
  }
}
