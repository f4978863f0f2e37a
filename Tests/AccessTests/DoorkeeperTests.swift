import Catalog
import Credentials
import Foundation
import Telemetry
import TestSupport
import Testing
import Transport

@testable import Access

@Suite(.oneCore) struct DoorkeeperTests {
  private let doorkeeper = Doorkeeper()

  init() throws {
    var settings = AccessConfiguration()
    (settings.authenticates, settings.authorizes, settings.providers) = (true, true, ["tls"])
    (settings.superUsers, settings.proxies) = (["root", "gate"], ["gate", "weak"])
    try doorkeeper.use(Authenticator(settings))
  }

  private func operates(_ name: String, for original: String? = nil, isProxied: Bool = false, isVerified: Bool = true)
    async -> Bool
  {
    var who = Introduction(
      Proof(field: nil), certificate: TLSPeer(commonName: name, isVerified: isVerified), address: "")
    (who.originalRole, who.isProxied) = (original, isProxied)
    return (try? await doorkeeper.require(Permission(.operate), of: doorkeeper.authenticate(who, for: ""), by: nil))
      != nil
  }

  @Test func aCertificateCountsOnlyVerifiedAndForItsOwner() async {
    #expect(
      await [operates("root"), operates("root", isVerified: false), operates("root", isProxied: true)] == [
        true, false, false,
      ])
  }

  @Test func bothAProxyAndItsClientNeedThePermission() async {
    #expect(await operates("gate", for: "root"))
    for (name, original) in [
      ("gate", "app"), ("weak", "root"), ("app", "root"), ("root", "app"), ("gate", "gate"), ("gate", nil),
    ] {
      #expect(await !operates(name, for: original), "\(name)")
    }
  }

  @Test func theWebSocketServiceActsUnderItsOwnRoleAndNeverAsAProxy() async {
    let placeholder = "__websocket_dummy_original_principle"
    #expect(await operates("root", for: placeholder))
    #expect(await !operates("app", for: placeholder))
    #expect(await !operates("gate", for: placeholder))
    #expect(await !operates("root", for: placeholder, isProxied: true))
  }

  @Test func anEmptyFileDoesNotOpenTheRegion() {
    #expect(throws: (any Error).self) { try doorkeeper.use(Authenticator(AccessConfiguration())) }
    #expect(doorkeeper.guards(.operate))
  }

  @Test func theAuditLogIsRotatedAndCountsWhatItLoses() async throws {
    try await TemporaryDirectory.with { directory in
      var files = AuditLog.Files()
      (files.maximumBytes, files.backups) = (1, 2)
      let path = directory.file("audit")
      files.path = path
      let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
      for name in ["a", "b", "c\n", "lost"] {
        let log = try #require(try AuditLog(files, logger: logger))
        if name == "lost" { #expect(unlink(path) == 0 && mkdir(path, 0o700) == 0) }
        log.record(Principal(role: name), "", .allowed, "")
        try await log.close()
        #expect(log.lost == (name == "lost" ? 1 : 0))
      }
      let kept = (1...3).map {
        try? JSONDecoder().decode([String: String].self, from: Data(contentsOf: URL(fileURLWithPath: "\(path).\($0)")))[
          "role"]
      }
      #expect(kept == ["c\n", "b", nil])
    }
  }
}
