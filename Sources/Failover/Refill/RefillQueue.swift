import Catalog
import Queues

/// Decides which topics a refill asks about next, and adds up the answers. A value without I/O.
package struct RefillQueue: Sendable {
  private struct Item: Sendable {
    /// The remaining bytes of each region that has not finished.
    var regions: [String: Int64]
    var problem: String?
  }

  private var items: [TopicName: Item] = [:]
  private var waiting: Deque<TopicName> = Deque()
  private var active: [TopicName] = []
  private let width: Int
  package private(set) var total: Int = 0
  /// The sources of a topic mostly hold the same messages, so the largest remainder counts.
  package private(set) var remainingBytes: Int64 = 0
  package private(set) var notes: [String] = []

  package init(width: Int = RefillStep.batchSize) { self.width = width }

  package var remaining: Int { items.count }

  /// The first few reasons why topics are not moving.
  package var problems: [String] { Array(active.lazy.compactMap { items[$0]?.problem }.prefix(3)) }

  package mutating func add(_ topic: TopicName, bytesByRegion: [String: Int64]) {
    guard items[topic] == nil, let bytes = bytesByRegion.values.max() else { return }
    items[topic] = Item(regions: bytesByRegion)
    waiting.append(topic)
    (total, remainingBytes) = (total + 1, remainingBytes &+ bytes)
  }

  /// The topics to ask each region about. A topic with a problem gives way to those that wait.
  package mutating func nextRound() -> [String: [TopicName]] {
    for topic in active where items[topic]?.problem != nil { waiting.append(topic) }
    active = active.filter { items[$0] != nil && items[$0]?.problem == nil }
    while active.count < width, !waiting.isEmpty { active.append(waiting.removeFirst()) }
    var round: [String: [TopicName]] = [:]
    for topic in active {
      items[topic]?.problem = nil
      for (region, _) in items[topic]?.regions ?? [:] { round[region, default: []].append(topic) }
    }
    return round
  }

  package mutating func record(_ answer: RefillAnswer, for topic: TopicName, from region: String) {
    guard var item = items[topic], let known = item.regions[region] else { return }
    remainingBytes &-= item.regions.values.max() ?? 0
    item.regions[region] = answer.isDone ? nil : answer.remainingBytes ?? known
    remainingBytes &+= item.regions.values.max() ?? 0
    if let problem = answer.problem { item.problem = "\(topic) in \(region): \(problem)" }
    if let note = answer.note { notes.append("\(topic): \(note)") }
    items[topic] = item.regions.isEmpty ? nil : item
  }
}

extension RefillQueue {
  /// Asks the regions about one round of topics. Returns whether every unfinished answer says that it is blocked.
  @discardableResult
  mutating func poll(
    _ sites: [String: any RefillSite], in namespace: NamespaceName, _ action: (TopicName, String) -> RefillStep.Action
  ) async -> Bool {
    let round: [String: [TopicName]] = nextRound()
    let answers: [String: [RefillAnswer]] = await withTaskGroup(of: (String, [RefillAnswer]).self) { group in
      for region in round.keys.sorted() {
        guard let site = sites[region], let steps = round[region]?.map({ RefillStep($0, action($0, region)) })
        else { continue }
        group.addTask {
          do {
            let answers: [RefillAnswer] = try await site.perform(steps, in: namespace)
            return (region, answers)
          } catch {
            return (region, steps.map { _ in RefillAnswer(isDone: false, problem: "\(error)") })
          }
        }
      }
      var all: [String: [RefillAnswer]] = [:]
      for await (region, part) in group { all[region] = part }
      return all
    }
    for region in round.keys.sorted() {
      for (topic, answer) in zip(round[region] ?? [], answers[region] ?? []) {
        record(answer, for: topic, from: region)
      }
    }
    return answers.values.joined().allSatisfy { $0.isDone || $0.isBlocked }
  }
}
