import Catalog
import Statistics
import TestSupport
import Testing

@testable import GeoReplication

@Suite(.oneCore) struct SampleListTests {
  private func samples(_ count: Int) throws -> [ReplicatorSample] {
    try (0..<count).map {
      var sample = ReplicatorSample(absent: try TopicName("a/n\($0 % 3)/t\($0)"), lag: LagState.Figures.none)
      (sample.windowBytes, sample.resent, sample.sentBytesPerSecond) = ($0, $0 % 2, 2)
      (sample.inFlightBytes, sample.enteredMessagesPerSecond) = (1, 3)
      return sample
    }
  }

  private func merged(_ samples: [ReplicatorSample]) -> [ReplicatorSample] {
    samples.reduce(into: SampleList()) { $0.add($1) }.samples
  }

  private func link(_ samples: [ReplicatorSample]) -> LinkLag {
    var (journal, status) = (LinkJournal(), LinkStatus())
    status.isUp = true
    return LagAccount.link(to: "eu", samples, status: status, loading: 0, journal: &journal, nowMs: 1)
  }

  @Test(arguments: [30, 3000]) func topicsThatAreCaughtUpTakeOneSampleForEachNamespace(count: Int) throws {
    let list = merged(try samples(count))
    #expect(list.count == 3 && link(list).topics == count)
  }

  @Test(arguments: 0..<6) func mergingChangesNoReport(trouble: Int) throws {
    var all = try samples(30)
    switch trouble {
    case 0: all[7].lag = nil
    case 1: all[7].lag = .init(seconds: 0, messages: 2, bytes: 20)
    case 2: all[7].isBlocked = true
    case 3: all[7].isPaused = true
    case 4: all[7].via = ["ap"]
    default: break
    }
    let list = merged(all)
    #expect(list.count == (trouble < 5 ? 4 : 3))
    #expect(link(list) == link(all))
    #expect(LagAccount.namespaces(to: "eu", list) == LagAccount.namespaces(to: "eu", all))
  }
}
