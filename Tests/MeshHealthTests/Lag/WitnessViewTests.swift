import TestSupport
import Testing

@testable import MeshHealth

@Suite(.oneCore) struct WitnessViewTests {
  private func answer(_ name: String) -> MeshView.Answer {
    var answer = Fixture.answer(Fixture.status(name))
    answer.reports?.witnesses = ["ap"]
    answer.reports?.adminUrls["ap"] = ["https://ap.example.com:8443"]
    return answer
  }

  @Test func aWitnessIsNoRegionWhetherItAnswersOrNot() {
    let silent = [("ap", "http://elsewhere:1"), ("third", "https://ap.example.com:8443")].map {
      MeshView.Answer(name: $0, adminURL: $1)
    }
    for witness in [answer("ap")] + silent {
      let members = MeshView([witness, answer("us"), MeshView.Answer(name: "eu", adminURL: "http://eu:1")]).members
      #expect(members.map(\.region.name) == ["us", "eu"])
      #expect(members.map(\.answer) == [1, 2])
    }
  }

  @Test func aWitnessAloneDoesNotVouchForTheMesh() {
    let members = MeshView([answer("ap")]).members
    #expect(members.map(\.region.isCurrent) == [false])
    #expect(members.first?.region.problem?.contains("witness") == true)
  }
}
