import Bookie
import Catalog
import TestSupport
import Testing

@Suite(.oneCore) struct WireTextTests {
  @Test func theTextsAreThoseOfEarlierReleases() {
    #expect(WireText.brokerRequest.occurs(in: BrokerError.badRequest("Invalid inter-broker request: unknown order")))
    #expect(WireText.unsupportedLinkMessage.rawValue == "does not support link messages of kind")
    #expect(WireText.unreplicatedTopics.rawValue == "are not fully replicated" && noSpaceProblem == "no space")
  }
}
