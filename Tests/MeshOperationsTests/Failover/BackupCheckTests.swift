import Catalog
import MeshHealth
import Statistics
import TestSupport
import Testing

@testable import MeshOperations

@Suite(.oneCore) struct BackupCheckTests {
  @Test(arguments: [(["us"], 1), (["us", "eu"], 0), (["us", "ap"], 0), ([], 0)] as [([String], Int)])
  func warnsIfOnlyTheLostRegionHasABackup(backing: [String], warnings: Int) throws {
    let statuses = ["us", "eu", "ap"].map { region in
      var status = RegionStatus(report: LagReport(region: region, incarnation: 1, asOfMs: 0, links: [], namespaces: []))
      let name = backing.contains(region) ? "a/b" : "a/other"
      status.backups = BackupReport.listed([
        .init(namespace: name, to: "", series: "", keepMs: 1, asOfMs: 0, enabledAtMs: 0)
      ])
      return status
    }
    let check = BackupCheck(namespace: try NamespaceName("a/b"), target: "eu", receivers: ["ap"])
    #expect(check.run(on: statuses).flatMap(\.findings).count == warnings)
  }
}
