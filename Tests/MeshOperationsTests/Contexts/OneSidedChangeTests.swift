import TestSupport
import Testing

@testable import MeshOperations

@Suite(.oneCore) struct OneSidedChangeTests {
  private let added = OneSidedChange(namespace: "a/b", local: "us", before: ["us"], after: ["us", "eu"])
  private let removed = OneSidedChange(namespace: "a/b", local: "us", before: ["us", "eu"], after: ["us"])

  @Test func regionsThatAgreeNeedNoNotice() {
    #expect(added.notices(["eu": .clusters(["eu", "us"]), "ap": .unknown("down")]).isEmpty)
    #expect(removed.notices(["eu": .clusters(["eu"])]).isEmpty)
    #expect(removed.notices(["eu": .namespaceMissing]).isEmpty)
  }

  @Test(arguments: [
    (OneSidedChange.Remote.namespaceMissing, "does not exist in eu"), (.clusters(["eu"]), "eu does not list us"),
    (.unknown("down"), "eu was not checked (down)"),
  ])
  func anAddedRegionThatLacksSomethingIsReported(remote: OneSidedChange.Remote, text: String) {
    let notices = added.notices(["eu": remote])
    #expect(notices.count == 2 && notices[0].contains(text))
    #expect(notices.last?.hasSuffix("meridian replication enable a/b --regions us,eu") == true)
  }

  @Test func aRegionWithoutAContextIsChangedWithItsOwnTools() {
    for (change, clusters) in [(added, "eu,us"), (removed, "eu")] {
      let notices = change.notices(["eu": .unknown("down")], withoutContext: ["eu"])
      #expect(
        notices.dropFirst() == ["in eu, with its own tools, run: namespaces set-clusters a/b --clusters \(clusters)"])
    }
  }

  @Test func aRegionThatStillSendsIsReportedEvenIfItWasNeverListed() {
    let notices = removed.notices(["eu": .clusters(["eu", "us"]), "ap": .clusters(["ap", "us"])])
    #expect(
      notices.dropLast() == ["ap still replicates namespace a/b to us", "eu still replicates namespace a/b to us"])
    #expect(notices.last?.contains("meridian replication disable a/b") == true)
  }
}
