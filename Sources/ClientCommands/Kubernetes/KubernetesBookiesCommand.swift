import Commands
import Inputs

/// `meridian kubernetes bookies`: keeps a StatefulSet from removing a bookie that holds data.
///
/// A removed bookie keeps its cookie and stays decommissioned, so that it can return with the volumes that Kubernetes keeps.
struct KubernetesBookiesCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "bookies", abstract: "Decommission the bookies that a smaller StatefulSet would remove.",
    discussion: """
      Run it before the StatefulSet changes, and again with --finish afterwards. The ConfigMap's key `bookies` says how \
      many bookies may hold data, and is lowered only when no ledger needs the others. The region is contacted only if \
      bookies leave or return.

      Example: meridian kubernetes bookies --config-map us-meridian-state --prefix us-meridian-bookie --replicas 3
      """)

  private static let countKey: String = "bookies"
  /// The ordinals that this command has begun to decommission.
  private static let retiredKey: String = "retiredBookies"
  private static let counts: ClosedRange<Int> = 1...10_000

  @OptionGroup var state: KubernetesCommand.State
  @Option(help: "Name of the StatefulSet. The bookie ids are PREFIX-0, PREFIX-1 and so on.") var prefix: String
  @Option(help: "Number of bookies that the StatefulSet will have.") var replicas: Int
  @Flag(help: "Return bookies to service that an earlier run decommissioned and the StatefulSet has again.")
  var finish: Bool = false
  @Flag(help: "Write the approved number to the StatefulSet's annotation meridian.io/bookies, for an admission policy.")
  var annotate: Bool = false
  @Option(help: "Give up after this time without progress (default 10m).") var patience: RelativeTime?
  @OptionGroup var options: AdminOptions

  func validate() throws {
    guard Self.counts.contains(replicas) else { throw ValidationError("--replicas must be from 1 to 10000") }
    guard patience?.seconds ?? 1 >= 1 else { throw ValidationError("--patience must be at least 1s") }
  }

  func run() async throws {
    let record: KubernetesRecord = try state.record()
    if finish { try await bringBack(record) } else { try await prepare(record) }
    guard annotate, try Self.count(in: try await record.read() ?? [:], record) == replicas else { return }
    try await record.api.annotate(statefulSet: prefix, "meridian.io/bookies", "\(replicas)")
  }

  private func prepare(_ record: KubernetesRecord) async throws {
    // The ConfigMap may have been deleted, or the StatefulSet scaled up without this command.
    let running: Int = min(try await record.api.replicas(ofStatefulSet: prefix), Self.counts.upperBound)
    let stored: KubernetesRecord.Values = try await record.update { values in
      let retired: Set<Int> = Self.retired(in: values)
      let serving: Int = (0..<max(0, running)).last { !retired.contains($0) }.map { $0 + 1 } ?? 0
      values[text: Self.countKey] = "\(max(replicas, serving, try Self.count(in: values, record) ?? 0))"
    }
    guard let before = try Self.count(in: stored, record), before > replicas else { return }
    print("going from \(before) to \(replicas) bookies requires a running region; otherwise keep \(before)")
    try await withRetirement { try await shrink(from: before, record, $0) }
    print("no ledger needs the bookies from \(id(replicas)) on")
  }

  private func shrink(from before: Int, _ record: KubernetesRecord, _ retirement: BookieRetirement) async throws {
    let ordinals: Range<Int> = replicas..<before
    let serving: Set<String> = try await retirement.check(leaving: ordinals.map(id), staying: (0..<replicas).map(id))
    // Recorded first, so that --finish undoes a run that was killed.
    try await record.update { Self.setRetired(Self.retired(in: $0).union(ordinals), in: &$0) }
    do {
      try await retirement.drain(ordinals.map(id))
    } catch {
      let begun: [Int] = ordinals.filter { serving.contains(id($0)) }
      do { try await restore(begun, record, retirement) } catch {
        Output.note("failed to return the bookies to service; the next upgrade does that: \(error)\n")
      }
      throw error
    }
    try await record.update { values in
      guard try Self.count(in: values, record) == before || Self.count(in: values, record) == replicas,
        Self.retired(in: values).isSuperset(of: ordinals)
      else { throw CommandFailure("another upgrade changed \(record.title) in the meantime; try again") }
      values[text: Self.countKey] = "\(replicas)"
    }
  }

  private func bringBack(_ record: KubernetesRecord) async throws {
    let values: KubernetesRecord.Values = try await record.read() ?? [:]
    // A bookie beyond the recorded number can be removed at any time, so it must not get data.
    let limit: Int = min(replicas, try Self.count(in: values, record) ?? 0)
    let ordinals: [Int] = Self.retired(in: values).filter { $0 < limit }.sorted()
    guard !ordinals.isEmpty else { return }
    try await withRetirement { try await restore(ordinals, record, $0) }
  }

  private func restore(_ ordinals: [Int], _ record: KubernetesRecord, _ retirement: BookieRetirement) async throws {
    try await retirement.recommission(ordinals.map(id))
    try await record.update { Self.setRetired(Self.retired(in: $0).subtracting(ordinals), in: &$0) }
  }

  private func withRetirement(_ body: (BookieRetirement) async throws -> Void) async throws {
    try await options.withSession(timeout: .seconds(300)) {
      try await body(BookieRetirement(session: $0, patience: .seconds(patience?.seconds ?? 600)))
    }
  }

  private func id(_ ordinal: Int) -> String { "\(prefix)-\(ordinal)" }

  private static func count(in values: KubernetesRecord.Values, _ record: KubernetesRecord) throws -> Int? {
    guard let text = values[text: countKey] else { return nil }
    guard let count = Int(text.trimmed), counts.contains(count) else {
      throw CommandFailure(
        "the key \(countKey) of \(record.title) is \(text.shown); set it to the current number of bookies")
    }
    return count
  }

  private static func retired(in values: KubernetesRecord.Values) -> Set<Int> {
    Set(ListText.read(values[text: retiredKey] ?? "").compactMap { Int($0) })
  }

  private static func setRetired(_ ordinals: Set<Int>, in values: inout KubernetesRecord.Values) {
    values[text: retiredKey] = ordinals.isEmpty ? nil : ordinals.sorted().map { "\($0)" }.joined(separator: ",")
  }
}
