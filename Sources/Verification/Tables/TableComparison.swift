import Catalog
import EventLoops
import LogModel
import Statistics

/// Compares the tables that `readCompacted` consumers build of one topic partition in each region.
///
/// Regions compact at different points, so their views differ. The last value of each key does not.
///
/// The most recently published value of a key is the reference. Each region sends about 80 bytes per message, and a
/// partition with more than a million keys is read several times.
struct TableComparison: Sendable {
  private typealias Table = [UInt64: TableRow]
  private typealias Difference = VerifyReport.Difference
  private struct ShardIsFull: Error {}

  /// The most keys of one region in memory. A larger table is read several times.
  var maximumKeys: Int = 1_000_000
  private let topic: TopicName
  private let survey: TopicSurvey
  private let sites: [(key: String, value: ThrottledSite)]
  /// Only the origins that every region is owed.
  private let windows: [DigestRequest.Window]
  private(set) var report: VerifyReport = VerifyReport()

  init(_ topic: TopicName, survey: TopicSurvey, sites: [String: ThrottledSite]) {
    (self.topic, self.survey, self.sites) = (topic, survey, sites.sorted { $0.key < $1.key })
    windows = survey.ends.sorted { $0.key < $1.key }
      .filter { origin, _ in sites.keys.allSatisfy { survey.duty(of: $0, origin) != .notOwed } }
      .map { DigestRequest.Window(origin: $0.key, through: $0.value) }
  }

  mutating func run() async throws {
    var shards: [TableShard] = [TableShard()]
    while let shard = shards.popLast() {
      do {
        let tables: [Table] = try await sites.concurrentMap { [self] in try await read(shard, in: $0.key, $0.value) }
        for key in Set(tables.lazy.flatMap(\.keys)).sorted() { compare(tables.map { $0[key] }) }
      } catch is ShardIsFull {
        shards += shard.quarters
      }
    }
  }

  private func read(_ shard: TableShard, in region: String, _ site: ThrottledSite) async throws -> Table {
    var request: DigestRequest = DigestRequest(
      after: .earliest, through: survey.copies[region]?.end ?? .earliest, windows: windows, regions: sites.map(\.key))
    request.table = shard
    var table: Table = [:]
    try await site.read(topic, request) { page in
      guard let rows = page.rows.flatMap({ TableRow.decode($0, windows: windows.count) }) else {
        throw SiteFailure(region: region, reason: "it sent an invalid page of its table")
      }
      for row in rows where table[row.key]?.window != -1 { table[row.key] = row }
      guard table.count > maximumKeys else { return }
      guard shard.bits < TableShard.maximumBits else {
        throw SiteFailure(region: region, reason: "its table is too large")
      }
      throw ShardIsFull()
    }
    return table
  }

  /// Takes one key's last row in each region. The most recent one is the reference.
  private mutating func compare(_ rows: [TableRow?]) {
    guard !rows.contains(where: { $0?.window == -1 }),
      let holder = rows.indices.max(by: { rows[$0]?.place.storedAtMs ?? .min < rows[$1]?.place.storedAtMs ?? .min }),
      let reference = rows[holder]
    else { return }
    if reference.value != 0 { report.comparedKeys += 1 }
    let origin: MessageOrigin = windows[Int(reference.window)].origin
    for (site, row) in zip(sites, rows) where row?.value ?? 0 != reference.value {
      let isGap: Bool = survey.gaps(of: origin, in: site.key).contains { $0.contains(reference.place.position) }
      let kind: Difference.Kind = isGap ? .gap : row?.value ?? 0 == 0 ? .missingKey : .differentValue
      if let index = report.differences.firstIndex(where: {
        ($0.region, $0.origin, $0.kind) == (site.key, origin, kind)
          && (kind != .missingKey || ($0.first.differingMessageId == nil) == (row == nil))
      }) {
        report.differences[index].messages += 1
        continue
      }
      var first: Difference.Message = Difference.Message(reference.place, in: sites[holder].key)
      first.differingMessageId = row?.place.local.description
      report.differences.append(
        Difference(
          topic: topic, region: site.key, origin: origin, kind: kind, reason: isGap ? "compacted view" : nil,
          messages: 1, first: first))
    }
  }
}
