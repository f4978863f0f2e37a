import TestSupport
import Testing

@testable import Inputs

@Suite(.oneCore) struct PEMTextTests {
  private static let certificate = "-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n"
  private static let key = "-----BEGIN EC PRIVATE KEY-----\nMIIB\n-----END EC PRIVATE KEY-----\n"

  private func problem(_ bytes: [UInt8], _ content: PEMText.Content = .certificate) -> String {
    PEMText.problem(in: bytes, of: "eu", expecting: content) ?? "none"
  }

  @Test func textIsToldByWhatItHas() {
    #expect(problem(Array(Self.certificate.utf8)) == "none")
    #expect(problem(Array(Self.key.utf8), .privateKey) == "none")
    #expect(problem(Array(Self.key.utf8)) == "`eu` has no certificate, but this: EC PRIVATE KEY")
    #expect(problem(Array("hello".utf8)) == "`eu` has no certificate in PEM")
    #expect(problem([]) == "`eu` is empty")
    let glued = "\(Self.certificate.dropLast())\(Self.certificate)"
    #expect(problem(Array(glued.utf8)) == "`eu` has something before the BEGIN in line 3; begin a new line there")
    #expect(problem(Self.certificate.utf8.map { $0 == 0x0A ? 0x0D : $0 }).contains("in place of line ends"))
    #expect(problem([0xFF, 0xFE, 0x2D, 0]) == "`eu` is in UTF-16; save it in ASCII or UTF-8")
    #expect(problem([0xEF, 0xBB, 0xBF] + Array(Self.certificate.utf8)).contains("byte-order mark"))
  }

  @Test func binaryFormsAreToldByWhatTheyBeginWith() {
    let rest = [UInt8](repeating: 7, count: 9)
    #expect(
      problem([0x30, 0x82, 1, 9, 0x30, 0x82] + rest).contains("DER; convert it: openssl x509 -inform DER -in eu"))
    #expect(problem([0x30, 0x81, 99, 2, 1, 0] + rest, .privateKey).contains("openssl pkey -inform DER -in eu"))
    #expect(
      problem([0x30, 0x82, 9, 9, 2, 1, 3] + rest).contains("PKCS #12; convert it: openssl pkcs12 -in eu -nokeys"))
  }

  @Test func aMissingFileIsNamed() {
    #expect(
      PEMText.problem(with: "/nowhere/eu.crt", expecting: .certificate)
        == "`/nowhere/eu.crt` cannot be read: No such file or directory")
  }
}
