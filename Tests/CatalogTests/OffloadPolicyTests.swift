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
  }
}
