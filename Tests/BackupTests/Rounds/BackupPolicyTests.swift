import TestSupport
import Testing

@testable import Backup
@testable import Catalog

@Suite("Backup policies", .oneCore)
struct BackupPolicyTests {
  @Test(arguments: [
    "", "/vault", "file://vault", "file:///", "s3://", "s3://b/../c", "s3://id:secret@b", "s3://b/c?secret",
  ])
  func refusesAnInvalidURLWithoutShowingSecrets(_ url: String) {
    let error: PolicyError? = #expect(throws: PolicyError.self) {
      try BackupPolicy(to: BackupLocation(url), keyFile: "/k").check()
    }
    #expect(error.map { "\($0)".contains("secret") } == false)
  }

  @Test func spellingsOfOnePlaceContinueASeries() {
    let place = BackupLocation("s3://vault/a/b")
    #expect(place.prefix == "a/b/")
    #expect(BackupLocation("file:///vault/a").prefix == "")
    #expect(place.isSamePlace(as: BackupLocation("s3://vault/a//b/", credentialsFile: "/c")))
    #expect(!place.isSamePlace(as: BackupLocation("s3://vault/a")))
    #expect(!place.isSamePlace(as: BackupLocation("s3://vault/a/b", endpoint: "http://127.0.0.1:1")))
  }

  @Test func residencyRulesNeedAPermittedLocation() {
    func allows(_ location: String?, denied: Set<String>) -> Bool {
      BackupPolicy(to: BackupLocation("s3://b"), keyFile: "/k", location: location)
        .residencyRefusal(
          NamespacePolicies(), limits: RegionLimits(allowed: ["eu", "us"], denied: denied), local: "eu") == nil
    }
    #expect(allows(nil, denied: []))
    #expect(allows("eu", denied: ["us"]))
    #expect(!allows(nil, denied: ["us"]))
    #expect(!allows("us", denied: ["us"]))
    #expect(!allows("eu", denied: ["eu"]))
    #expect(!allows("usa", denied: ["us"]))
  }
}
