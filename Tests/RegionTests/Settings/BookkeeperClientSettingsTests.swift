@testable import Region
import Foundation
import Inputs
import Ledgers
import TestSupport
import Testing
import Transport

@Suite(.oneCore) struct BookkeeperClientSettingsTests {
  private static func decode(_ json: String) throws -> StandaloneConfiguration {
    try StandaloneConfiguration(
      ConfigurationFile(SettingsFile.read(json, "us.json"), from: "us.json", role: .standalone), .standalone)
  }

  @Test func theyStandBesideTheOthersAndReachTheLedgerClient() throws {
    let configuration = try Self.decode(
      """
      {"clusterName": "us", "bookkeeperClientTimeoutInSeconds": 7, "bookkeeperEnableStickyReads": false,
       "bookkeeperClientReorderReadSequenceEnabled": false, "bookkeeperClientSpeculativeReadTimeoutInMillis": 20,
       "bookkeeperClientRegionawarePolicyEnabled": true, "bookkeeperClientQuarantineTimeInSeconds": 9,
       "bookkeeperClientAddEntryQuorumTimeoutInSeconds": 11, "bookkeeperClientMaxBytesPerBookie": 1000,
       "backgroundMinBytesPerSecond": 0}
      """)
    try configuration.validate()
    var client = LedgerClientConfiguration()
    try configuration.bookkeeperClient.apply(to: &client)
    #expect(client.addEntryTimeout == .seconds(7) && client.readEntryTimeout == .seconds(7))
    #expect(!client.stickyReadsEnabled && !client.reorderReadSequenceEnabled)
    #expect(client.speculativeReadDelay == .milliseconds(20))
    #expect(client.bookieQuarantineTime == .seconds(9) && client.bookieErrorThresholdPerInterval == 100)
    #expect(client.addEntryQuorumTimeout == .seconds(11))
    #expect(client.maximumQueuedBytesPerBookie == 1_000 && client.minimumBackgroundBytesPerSecond == 0)
    #expect(client.placement is RegionAwarePlacement)
    // As a process writes them for another one, they are read again.
    let again = try Self.decode(String(decoding: JSONEncoder().encode(configuration.settings), as: UTF8.self))
    #expect(again.settings == configuration.settings && again.clusterName == "us")
  }

  @Test func aBookieProcessTakesTheSettingsOfPlacementByBothNames() throws {
    let bookie = try BookieProcessConfiguration([
      "bookkeeperClientMinNumRacksPerWriteQuorum": "3", "enforceMinNumRacksPerWriteQuorum": "true",
      "ensemblePlacementPolicy": "org.apache.bookkeeper.client.RegionAwareEnsemblePlacementPolicy",
    ])
    #expect(bookie.placement.bookkeeperClientMinNumRacksPerWriteQuorum == 3)
    #expect(bookie.placement.bookkeeperClientEnforceMinNumRacksPerWriteQuorum)
    #expect(bookie.placement.bookkeeperClientRegionawarePolicyEnabled)
    #expect(!bookie.placement.bookkeeperClientRackawarePolicyEnabled)
    #expect(throws: InputError.self) {
      try BookieProcessConfiguration(["ensemblePlacementPolicy": "org.example.Mine"])
    }
  }

  @Test func placementFollowsTheSettings() throws {
    var client = LedgerClientConfiguration()
    try Self.decode("{}").bookkeeperClient.apply(to: &client)
    #expect(client.placement is RackAwarePlacement)
    #expect(client.addEntryQuorumTimeout == nil)
    try Self.decode(#"{"bookkeeperClientRackawarePolicyEnabled": false, "bookkeeperClientHealthCheckEnabled": false}"#)
      .bookkeeperClient.apply(to: &client)
    #expect(client.placement is RandomPlacement)
    #expect(client.bookieErrorThresholdPerInterval == 0)
  }

  @Test func bookiesAreReachedOverTLSWhenCertificatesAreNamed() throws {
    try TemporaryDirectory.with { directory in
      let authority = try CertificateAuthority()
      let trust = directory.file("ca.crt")
      try Data(authority.certificatePEM.utf8).write(to: URL(fileURLWithPath: trust))
      let own = try authority.issueFiles(name: "broker", directory: directory.path, commonName: "broker")
      var client = LedgerClientConfiguration()
      try Self.decode(#"{"bookkeeperTLSTrustCertsFilePath": "\#(trust)"}"#).bookkeeperClient.apply(to: &client)
      #expect(client.tls?.configuration.trustRootsFile == trust)
      #expect(client.tls?.configuration.certificateChainFile == nil)
      let mutual = """
        {"bookkeeperTLSTrustCertsFilePath": "\(trust)", "bookkeeperTLSClientAuthentication": true,
         "bookkeeperTLSCertificateFilePath": "\(own.certificateFile)",
         "bookkeeperTLSKeyFilePath": "\(own.privateKeyFile)"}
        """
      try Self.decode(mutual).validate()
      try Self.decode(mutual).bookkeeperClient.apply(to: &client)
      #expect(client.tls?.configuration.privateKeyFile == own.privateKeyFile)
      #expect(throws: RegionError.self) { try Self.decode(#"{"bookkeeperTLSClientAuthentication": true}"#).validate() }
      var settings = [
        "metadataStoreUrl": "etcd://127.0.0.1:2379", "tlsProvider": "OpenSSL", "tlsKeyStoreType": "PEM",
        "tlsCertificatePath": own.certificateFile, "tlsClientAuthentication": "true",
      ]
      var half = try BookieProcessConfiguration(settings)
      #expect(throws: RegionError.self) { try half.validate() }
      settings["tlsKeyStore"] = own.privateKeyFile
      settings["tlsTrustStore"] = trust
      var bookie = try BookieProcessConfiguration(settings)
      try bookie.validate()
      #expect(bookie.bookie.tlsClientAuthentication && bookie.bookie.tlsTrustPath == trust)
      // What Java makes of files matters only where there are any.
      _ = try BookieProcessConfiguration(["tlsKeyStoreType": "JKS", "tlsProvider": "JDK"])
      #expect(throws: InputError.self) {
        try BookieProcessConfiguration(["tlsKeyStoreType": "JKS", "tlsKeyStore": own.privateKeyFile])
      }
    }
  }

  @Test(arguments: [
    ("bookkeeperClientTimeoutInSeconds", 0), ("bookkeeperClientMinNumRacksPerWriteQuorum", -1),
    ("bookkeeperClientSpeculativeReadTimeoutInMillis", -1), ("bookkeeperClientMaxBytesPerBookie", 0),
    ("bookkeeperClientTimeoutInSeconds", Int(Int32.max) + 1),
  ])
  func whatMakesNoSenseIsRefusedByName(_ key: String, _ value: Int) throws {
    #expect { try Self.decode(#"{"\#(key)": \#(value)}"#) } throws: { "\($0)".contains(key) }
  }
}
