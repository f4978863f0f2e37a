import Catalog
import Failover
import MeshHealth
import Verification

/// The target's own messages that a source lacks. The target has them back as history, which no replicator sends.
struct UnsentMessages {
  private enum Kind: CaseIterable {
    /// No watermark shows them, so the region must be told.
    case unseen
    /// The last messages of an earlier incarnation, which health compares and a refill can append.
    case last
    /// The region may have started after them. The target has lost the record of that with its copy.
    case early
  }

  private static let mostReported: Int = 1000

  private let target: String
  private let found: [Kind: [VerifyReport.Difference]]

  /// - Parameters:
  ///   - earlier: the origins that a rebuild has replaced.
  ///   - startsLate: whether a new region of the namespace does not get all stored messages.
  init(_ lacking: [VerifyReport.Difference], of plan: RefillPlan, earlier: Set<MessageOrigin>, startsLate: Bool) {
    target = plan.order.region
    let copies: [TopicName: [String: RefillTopic]] = Dictionary(plan.topics.map { ($0.name, $0.sources) }) { $1 }
    found = Dictionary(grouping: lacking) { one in
      let marks: [String: RefillTopic.Origin] = copies[one.topic, default: [:]].compactMapValues {
        $0.watermarks.first { $0.region == one.origin.region && $0.incarnation == one.origin.incarnation }
      }
      // Only gaps and the messages before the region's first one have a reason.
      let isEarly: Bool = marks[one.region] == nil || one.reason != nil && one.kind != .gap || one.kind == .missingKey
      if startsLate, isEarly { return .early }
      let isBehind: Bool = marks.values.contains { marks[one.region]?.position ?? .earliest < $0.position }
      return isBehind && earlier.contains(one.origin) ? .last : .unseen
    }
  }

  /// What puts each of the regions in doubt.
  var reports: [String: RefillComparison] {
    Dictionary(grouping: found[.unseen] ?? [], by: \.region).mapValues { all in
      var report = RefillComparison(of: nil, from: [])
      report.unsent = Dictionary(grouping: all.prefix(Self.mostReported), by: \.first.heldBy).mapValues {
        $0.map(\.topic)
      }
      return report
    }
  }

  func notes(in namespace: NamespaceName) -> [String] {
    Kind.allCases.flatMap { kind in
      Dictionary(grouping: found[kind] ?? [], by: \.region).sorted { $0.key < $1.key }.map { region, all in
        let topics: [String] = Set(all.map(\.topic.description)).sorted()
        let more: String = topics.count > 1 ? " and \(topics.count - 1) more" : ""
        let command: String =
          kind == .last
          ? "`meridian replication refill \(namespace) --region \(region)`"
          : RepairCommand.replacing(topics, in: region)
        return
          "\(region) lacks messages that \(target) published to \(topics[0])\(more), and only a refill can send them. "
          + (kind == .early ? "Unless it was added later with --start-at, run \(command)." : "Run \(command).")
      }
    }
  }
}
