import Catalog
import ObjectStore
import TestSupport
import Testing

@testable import Region

@Suite(.oneCore) struct OffloadSettingsTests {
  private let s3 = ["managedLedgerOffloadDriver": "aws-s3", "s3ManagedLedgerOffloadBucket": "history"]

  private func broker(_ settings: [String: String]) throws -> StandaloneConfiguration {
    try StandaloneConfiguration(ConfigurationFile(settings, from: "b.conf", role: .broker), .broker)
  }

  @Test(arguments: [
    ["managedLedgerOffloadThresholdInBytes", "10737418240", "managedLedgerOffloadAutoTriggerSizeThresholdBytes", "-1"],
    ["managedLedgerOffloadDeletionLagInMillis", "0", "managedLedgerOffloadDeletionLagMs", "14400000"],
    [
      "managedLedgerOffloadedReadPriority", "bookkeeper-first", "managedLedgerDataReadPriority", "tiered-storage-first",
    ],
  ])
  func aPolicysFieldNameOverridesTheStockKey(row: [String]) throws {
    let (alias, value, name, stock) = (row[0], row[1], row[2], row[3])
    #expect(try broker([alias: value]).settings[name] == value)
    #expect(try broker([alias: value, name: stock]).settings[name] == value)
    #expect(try broker([alias: "", name: value]).settings[name] == value)
  }

  @Test func theOtherFieldsOfPulsarsOffloaderAreKnown() throws {
    let configuration = try broker([
      "managedLedgerOffloadMaxBlockSizeInBytes": "1", "managedLedgerOffloadReadBufferSizeInBytes": "1",
      "managedLedgerOffloadExtraConfigtieredStorageBucketPrefix": "p",
    ])
    #expect(configuration.keysWithoutMeaning.count == 3 && configuration.fileWarnings.count == 1)
  }

  @Test func noMessageCanBeTooLargeToReadFromAStore() throws {
    let readable: Int = try broker([:]).tieredStorage.engine.largestEntryBytes
    let larger: StandaloneConfiguration? = try? broker(["maxMessageSize": "\(readable + 1)"])
    let accepted: Int = larger?.broker.maxMessageSize ?? 0
    #expect(accepted <= readable)
  }

  @Test func aSizeIsNotTakenForATime() {
    let error = "\(KeyClassification.unknown("managedLedgerOffloadThresholdInSecondsMB"))"
    #expect(!error.contains("InSeconds`"))
    #expect("\(KeyClassification.unknown("managedLedgerOffloadThresholdInSecs"))".contains("InSeconds`"))
  }

  @Test func theBrokersKeyAssumesItsRoleAndStaysHidden() throws {
    let credentials = [
      OffloadFields.keyID: "ID", OffloadFields.keySecret: "very-secret", OffloadFields.role: "arn:aws:iam::1:role/r",
      "s3ManagedLedgerOffloadRegion": "eu-west-1",
    ]
    let configuration = try broker(s3.merging(credentials) { $1 })
    try configuration.validateBroker()
    #expect(!configuration.settings.values.contains("very-secret"))
    let place = try OffloadPlace(identifier: "aws-s3,other,us-west-2,")
    let store = configuration.tieredStorage.store(at: place, key: nil, broker: configuration.broker.offload)
    #expect(store.credentials == .key(id: "ID", secret: "very-secret"))
    #expect(store.role == "arn:aws:iam::1:role/r" && store.brokerRegion == "eu-west-1" && !store.usesProxyVariables)
    #expect(throws: RegionError.self) { try broker([OffloadFields.keyID: "ID"]).validateBroker() }
  }

  @Test(arguments: [
    ("s3ManagedLedgerOffloadBucket", "bucket/prefix"), ("s3ManagedLedgerOffloadRegion", "eu west 1"),
    ("s3ManagedLedgerOffloadRegion", "Frankfurt"), ("s3ManagedLedgerOffloadServiceEndpoint", "http://store:99999"),
    ("gcsManagedLedgerOffloadBucket", "gs://bucket"), ("managedLedgerOffloadBucket", "a b"),
    ("s3ManagedLedgerOffloadInstanceMetadataUrl", "http://host:port"),
  ])
  func anAddressThatCanNeverWorkCausesAWarning(key: String, value: String) throws {
    #expect(try broker(s3).fileWarnings == [])
    let warnings = try broker(s3.merging([key: value]) { $1 }).fileWarnings
    #expect(warnings.count == 1 && warnings.allSatisfy { $0.contains("cannot be used: invalid") })
  }

  @Test func settingsThatAPolicyCanCompleteCauseNoWarning() throws {
    #expect(try broker(["managedLedgerOffloadDriver": "S3", "s3ManagedLedgerOffloadRegion": "own"]).fileWarnings == [])
  }
}
