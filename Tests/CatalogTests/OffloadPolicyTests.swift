import Catalog
import JSONCoding
import TestSupport
import Testing

@Suite("Offload policies", .oneCore)
struct OffloadPolicyTests {
  private let broker: OffloadFields = fields([
    OffloadFields.driver: "aws-s3", "s3ManagedLedgerOffloadBucket": "history",
    "managedLedgerOffloadServiceEndpoint": "http://127.0.0.1:9000", OffloadFields.thresholdBytes: "100",
  ])

  private static func fields(_ values: [String: String]) -> OffloadFields {
    values.reduce(into: OffloadFields()) { $0[$1.key] = $1.value }
  }

  private func target(_ values: [String: String]) throws -> OffloadPolicy.Target {
    try OffloadPolicy(topic: Self.fields(values), broker: broker).target()
  }

  @Test("The broker's credentials need a superuser anywhere but at the broker's endpoint")
  func superusers() throws {
    let elsewhere: [String: String] = ["s3ManagedLedgerOffloadServiceEndpoint": "http://127.0.0.1:9001"]
    let key: [String: String] = [OffloadFields.keyID: "id", OffloadFields.keySecret: "secret"]
    #expect(try !target(["managedLedgerOffloadBucket": "other"]).needsSuperuser)
    #expect(try target(elsewhere).needsSuperuser)
    #expect(try !target(elsewhere.merging(key) { $1 }).needsSuperuser)
    #expect(try target([OffloadFields.driver: "filesystem", OffloadFields.directory: "file:///d"]).needsSuperuser)
    let azure: OffloadPolicy.Target = try target([OffloadFields.driver: "azureblob", "managedLedgerOffloadBucket": "c"])
    #expect(azure.needsSuperuser && azure.place.endpoint == nil)
    #expect(try OffloadPlace(identifier: azure.place.identifier) == azure.place)
  }

  @Test("A topic inherits its namespace's key only with the same driver and endpoint")
  func inheritedKey() throws {
    let namespace: OffloadFields = Self.fields([OffloadFields.keyID: "id", OffloadFields.keySecret: "secret"])
    func inherited(_ values: [String: String]) throws -> OffloadPolicy.Target {
      try OffloadPolicy(topic: Self.fields(values), namespace: namespace, broker: broker).target()
    }
    #expect(try inherited(["managedLedgerOffloadServiceEndpoint": "http://127.0.0.1:9000/"]).key?.secret == "secret")
    let others: [[String: String]] = [
      ["managedLedgerOffloadServiceEndpoint": "http://127.0.0.1:9001"],
      [OffloadFields.driver: "azureblob", "managedLedgerOffloadBucket": "c"],
    ]
    for values in others {
      let moved: OffloadPolicy.Target = try inherited(values)
      #expect(moved.key == nil && moved.needsSuperuser)
    }
    let ownKey: [String: String] = others[0].merging([OffloadFields.keyID: "a", OffloadFields.keySecret: "b"]) { $1 }
    let topics: [[String: String]] = [[:], others[0], others[1], ownKey]
    let omits: [Bool] = topics.map {
      OffloadPolicy(topic: Self.fields($0), namespace: namespace, broker: broker).omitsNamespaceKey
    }
    #expect(omits == [false, true, true, false])
  }

  @Test("A read priority has Pulsar's name in JSON")
  func readPriority() throws {
    #expect(try OffloadFields.jsonName(ofReadPriority: "tiered-storage-first") == "TIERED_STORAGE_FIRST")
    #expect(
      try OffloadPolicy(broker: Self.fields([OffloadFields.readPriority: "BOOKKEEPER_FIRST"])).schedule().prefersBookies
    )
  }

  @Test("A namespace's separate threshold applies below its policy, and the later change wins")
  func thresholds() throws {
    var namespace: NamespacePolicies = NamespacePolicies()
    func threshold() throws -> Int64? {
      try OffloadPolicy(topic: nil, namespace: namespace, broker: broker).schedule().thresholdBytes
    }
    namespace.offloadThreshold = -1
    #expect(try threshold() == 100)
    namespace.offloadPolicies = .object([OffloadFields.thresholdBytes: .integer(-1)])
    #expect(try threshold() == nil)
    namespace.offloadThreshold = 7
    namespace.alignOffloadPolicy(changedAt: "offloadThreshold")
    #expect(try threshold() == 7)
    namespace.offloadThreshold = -1
    namespace.alignOffloadPolicy(changedAt: "offloadThreshold")
    #expect(try threshold() == 100)
  }

  @Test(
    "Secrets in addresses and free-form settings are hidden, and survive being written back",
    arguments: [
      ("s3ManagedLedgerOffloadServiceEndpoint", "http://user:hush@127.0.0.1"),
      ("managedLedgerOffloadServiceEndpoint", "http://127.0.0.1/?sig=hush"),
      ("managedLedgerOffloadBucket", "container?sig=hush"), ("AZURE_STORAGE_ACCESS_KEY", "hush"),
      ("AZURE_STORAGE_KEY", "hush"), ("fs.azure.account.key.name", "hush"), ("other", "AccountName=a;AccountKey=hush"),
    ])
  func secrets(key: String, value: String) {
    let plain: JSONValue = .string("http://127.0.0.1:9000")
    let policy: JSONValue = .object([key: .string(value), "endpoint": plain])
    #expect(policy.hidingSecrets == .object([key: .string("***"), "endpoint": plain]))
    #expect(policy.hidingSecrets.keepingSecrets(of: policy) == policy)
    do { _ = try target([key: value]) } catch { #expect(!"\(error)".contains("hush")) }
  }
}
