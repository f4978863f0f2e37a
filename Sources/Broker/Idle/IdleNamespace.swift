import Bytes

/// The unloaded topics of one namespace, by local name, with sums that are kept up to date.
///
/// The topics are spread over shards. A shard knows when its first topic is due, so finding work skips all other shards.
struct IdleNamespace: Sendable {
  struct Totals: Equatable, Sendable {
    var topics: Int = 0
    var subscriptions: Int = 0
    var storageSize: Int64 = 0
    var offloadedSize: Int64 = 0
    var backlogSize: Int64 = 0
    var backlogEntries: Int64 = 0

    fileprivate mutating func add(_ summary: IdleSummary?, times sign: Int64) {
      topics += Int(sign)
      guard let summary else { return }
      subscriptions += Int(sign) * summary.subscriptions.count
      storageSize &+= sign &* summary.storageSize
      offloadedSize &+= sign &* summary.offloadedSize
      backlogSize &+= sign &* summary.backlogSize
      for subscription in summary.subscriptions { backlogEntries &+= sign &* subscription.backlogEntries }
    }
  }

  private struct Entry {
    /// Empty until the topic's metadata has been read.
    var summary: [UInt8]
    /// In seconds since 1970.
    var due: UInt32
    var profile: Int32
  }

  static let shardCount: UInt = 64

  private var shards: [UInt8: [Name: Entry]] = [:]
  /// For each job and shard, a time before which no topic is due.
  private var firstDue: [IdleProfile.Job: [UInt8: UInt32]] = [:]
  private var table: [(profile: IdleProfile, topics: Int)] = []
  private var places: [IdleProfile: Int32] = [:]
  private(set) var totals: Totals = Totals()

  /// The profiles in use, each with the number of its topics.
  var profiles: [(profile: IdleProfile, topics: Int)] { table.filter { $0.topics > 0 } }

  var names: [Name] { shards.values.flatMap(\.keys) }

  /// Up to `limit` of the topics whose profiles meet a condition, and the number of all such topics.
  func names(limit: Int, where isWanted: (IdleProfile) -> Bool) -> (names: [Name], total: Int) {
    let counts: [Int] = table.map { isWanted($0.profile) ? $0.topics : 0 }
    let total: Int = counts.reduce(0, +)
    var names: [Name] = []
    for shard in shards.keys.sorted() where names.count < min(limit, total) {
      for (name, entry) in shards[shard] ?? [:] where counts[Int(entry.profile)] > 0 && names.count < limit {
        names.append(name)
      }
    }
    return (names, total)
  }

  func scan(shard: UInt8, _ visit: (Name, IdleSummary.Times?) -> Void) {
    for (name, entry) in shards[shard] ?? [:] { visit(name, IdleSummary.times(packed: entry.summary)) }
  }

  subscript(name: Name) -> (profile: IdleProfile, summary: IdleSummary?)? {
    shards[Self.shard(of: name)]?[name].map { (table[Int($0.profile)].profile, IdleSummary(packed: $0.summary)) }
  }

  /// - Parameter dueMs: nil for never.
  mutating func put(_ name: Name, _ profile: IdleProfile, _ summary: IdleSummary?, dueMs: Int64?) {
    remove(name)
    let shard: UInt8 = Self.shard(of: name)
    let entry: Entry = Entry(summary: summary?.packed ?? [], due: Self.seconds(dueMs), profile: place(of: profile))
    shards[shard, default: [:]][name] = entry
    table[Int(entry.profile)].topics += 1
    totals.add(summary, times: 1)
    note(entry.due, for: profile.job, in: shard)
  }

  mutating func remove(_ name: Name) {
    guard let entry = shards[Self.shard(of: name)]?.removeValue(forKey: name) else { return }
    table[Int(entry.profile)].topics -= 1
    totals.add(IdleSummary(packed: entry.summary), times: -1)
  }

  /// Replaces the summary of a topic, and keeps its schedule.
  mutating func update(_ name: Name, _ change: (inout IdleSummary) -> Void) {
    guard let entry = shards[Self.shard(of: name)]?[name], var summary = IdleSummary(packed: entry.summary) else {
      return
    }
    change(&summary)
    put(name, table[Int(entry.profile)].profile, summary, dueMs: entry.due == .max ? nil : Int64(entry.due) * 1000)
  }

  /// Gives each topic the profile that `change` returns, and makes it due. Nil leaves the topics of a profile alone.
  mutating func reschedule(_ change: (IdleProfile) -> IdleProfile?) {
    let changed: [IdleProfile?] = table.map { $0.topics > 0 ? change($0.profile) : nil }
    guard changed.contains(where: { $0 != nil }) else { return }
    let targets: [Int32?] = changed.map { $0.map { place(of: $0) } }
    for shard in Array(shards.keys) {
      guard var entries = shards.removeValue(forKey: shard) else { continue }
      for index in entries.values.indices {
        let old: Int = Int(entries.values[index].profile)
        guard let new = targets[old] else { continue }
        (entries.values[index].profile, entries.values[index].due) = (new, 0)
        table[old].topics -= 1
        table[Int(new)].topics += 1
      }
      shards[shard] = entries
      for profile in changed { if let profile { note(0, for: profile.job, in: shard) } }
    }
  }

  /// The shards in which a topic may be due.
  func dueShards(_ job: IdleProfile.Job, nowMs: Int64) -> [UInt8] {
    (firstDue[job] ?? [:]).filter { Int64($0.value) <= nowMs / 1000 }.keys.sorted()
  }

  /// Returns the due topics of a shard. They are due again at `retryMs`, unless they are replaced or removed by then.
  /// - Parameter down: the topics that are replicated only to these regions are postponed, and not returned.
  mutating func takeDue(_ job: IdleProfile.Job, in shard: UInt8, nowMs: Int64, retryMs: Int64, down: Set<String> = [])
    -> [Name]
  {
    guard var entries = shards.removeValue(forKey: shard) else { return [] }
    let jobs: [IdleProfile.Job] = table.map(\.profile.job)
    let isPostponed: [Bool] = table.map { $0.profile.replicatesOnly(to: down) }
    var (due, first): ([Name], UInt32) = ([], .max)
    for index in entries.values.indices where jobs[Int(entries.values[index].profile)] == job {
      if Int64(entries.values[index].due) <= nowMs / 1000 {
        if !isPostponed[Int(entries.values[index].profile)] { due.append(entries.keys[index]) }
        entries.values[index].due = Self.seconds(retryMs)
      }
      first = min(first, entries.values[index].due)
    }
    shards[shard] = entries
    firstDue[job]?[shard] = first == .max ? nil : first
    return due
  }

  private mutating func note(_ due: UInt32, for job: IdleProfile.Job, in shard: UInt8) {
    if due < firstDue[job]?[shard] ?? .max { firstDue[job, default: [:]][shard] = due }
  }

  private mutating func place(of profile: IdleProfile) -> Int32 {
    if let place = places[profile] { return place }
    places[profile] = Int32(table.count)
    table.append((profile, 0))
    return Int32(table.count - 1)
  }

  private static func seconds(_ ms: Int64?) -> UInt32 { ms.map { UInt32(clamping: ($0 + 999) / 1000) } ?? .max }

  /// A fixed hash, so that a simulation does its work in the same order in every run.
  private static func shard(of name: Name) -> UInt8 {
    UInt8(name.text.utf8.reduce(UInt(0)) { $0 &* 31 &+ UInt($1) } % shardCount)
  }
}
