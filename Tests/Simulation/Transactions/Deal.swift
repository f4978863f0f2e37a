import Catalog
import EventLoops
import PulsarWire
import TopicLog

/// A transaction of an application, and what is known about it.
final class Deal: CustomStringConvertible, @unchecked Sendable {
  enum Ending: String { case commit, abort, abandon }
  enum Answer: String { case committed, aborted }

  let number: Int
  let purpose: String
  let openedAt: NIODeadline
  /// Whether the namespace had an active region when it was opened.
  let isAtomic: Bool
  var id: TransactionID?
  /// The region that gave it its ID.
  var coordinator: String?
  var postings: [Posting] = []
  /// What the application has asked for.
  var ending: Ending?
  var answer: Answer?
  /// The last error that the application got.
  var error: String?
  /// The lives of the regions that gave it receipts, and the first failover epoch among them.
  var writers: Set<Int> = []
  var epoch: Int = .max
  /// The lives that were refilled while it was void in the active region.
  var voidIn: Set<Int> = []
  /// Whether it is a checkpoint that is written, and waits for its commit on purpose.
  var isHeld: Bool = false
  /// Whether it is a checkpoint whose sends have all succeeded.
  var isPrepared: Bool = false
  /// Whether it got more messages after a planned failover.
  var isResumed: Bool = false
  /// Whether every region had decided it when the mesh last settled.
  var isSettled: Bool = false
  /// Whether a failover came before it was settled, and whether one of them was forced.
  var metFailover: Bool = false
  var metForcedFailover: Bool = false

  init(_ number: Int, _ purpose: String, isAtomic: Bool, at time: NIODeadline) {
    (self.number, self.purpose, self.isAtomic, openedAt) = (number, purpose, isAtomic, time)
  }

  var name: String { "transaction \(number) (\(id?.description ?? "no ID"), \(purpose))" }

  var description: String {
    let parts: [String?] = [
      "opened at \(openedAt.uptimeNanoseconds / 1_000_000) ms in \(coordinator ?? "no region")",
      writers.isEmpty ? "no receipt" : "epoch \(epoch)", isAtomic ? nil : "all regions active",
      metForcedFailover ? "met a forced failover" : metFailover ? "met a failover" : nil,
      "asked to \(ending?.rawValue ?? "do nothing yet")", "told \(answer?.rawValue ?? "nothing")",
      error.map { "last error: \($0)" },
    ]
    return "\(name) [\(parts.compactMap { $0 }.joined(separator: "; "))]"
  }
}

/// A message of the ``Bank``, in a transaction or not.
final class Posting: CustomStringConvertible, @unchecked Sendable {
  let number: Int
  let topic: TopicName
  let amount: Int
  let deal: Deal?
  /// The message that a stage of the pipeline made it from.
  let source: Posting?
  let createdAt: NIODeadline
  /// How often it was sent.
  var attempts: Int = 0
  var repeatExcuse: Excuse?
  /// Who gave the receipt. That of a duplicate has no position.
  var receipt: (region: RegionLife, position: Position?)?
  // By the number of a region's life:
  var targets: Set<Int> = []
  var bookies: [Int: Set<String>] = [:]
  /// Where the region has ever made it readable.
  var sightings: [Int: Set<Position>] = [:]

  init(_ number: Int, to topic: TopicName, amount: Int, deal: Deal?, source: Posting?, at time: NIODeadline) {
    (self.number, self.topic, self.amount, self.deal) = (number, topic, amount, deal)
    (self.source, createdAt) = (source, time)
  }

  var description: String { "posting \(number) on \(topic.localName)" }
  var payload: String { History.payload(History.firstPosting + number) }

  func isShown(in region: RegionLife) -> Bool { sightings[region.number] != nil }
  func isStored(in region: RegionLife) -> Bool { bookies[region.number]?.count ?? 0 >= 2 }
}
