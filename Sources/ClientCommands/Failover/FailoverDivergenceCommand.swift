import Catalog
import Commands
import Failover
import Glibc
import MeshHealth
import MeshOperations
import Statistics

/// `meridian failover divergence`.
struct FailoverDivergenceCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "divergence", abstract: "List and export the messages that a forced failover left behind.",
    discussion: """
      These are the messages that the old region had accepted, and the active region
      lacked at the failover. The old region must be reachable; the command fences it if
      it has not heard of the failover. The list is available until the next failover or
      release. After `failover run --hold`, end the hold with --deliver or --discard.

      Transactions that the failover has cut are listed as void, and are never delivered.
      The export has their messages, each with the transaction's ID. After an automatic
      failover, it also has the messages that are hidden because they got no receipt.

      Example: meridian failover divergence acme/orders --export late.jsonl
      """)

  @OptionGroup var scope: FailoverScope
  @Option(help: ArgumentHelp("Write the messages to a new file, as one JSON object per line.", valueName: "file"))
  var export: PathArgument?
  @Flag(help: "With --export, write what is available although the old region does not answer.") var partial: Bool =
    false
  @Flag(help: "End the hold, and replicate the held messages, except those of void transactions.") var deliver: Bool =
    false
  @Flag(help: "End the hold, and never replicate the held messages.") var discard: Bool = false
  @Flag(help: "Do not ask for confirmation of --discard.") var yes: Bool = false
  @OptionGroup var options: FailoverOptions
  @OptionGroup var tables: TableOptions = TableOptions(Self.table)

  private static let table: Table = Table("REGION", "TOPIC", "MESSAGES", "BYTES", "PENDING", "FIRST", "LAST")

  func validate() throws {
    guard !deliver || !discard else { throw ValidationError("specify either --deliver or --discard") }
    guard !partial || export != nil && !deliver && !discard else {
      throw ValidationError("--partial requires --export, and cannot be used with --deliver or --discard")
    }
  }

  func run() async throws {
    let mesh = try await options.connect()
    let results = try await scope.namespaces(in: mesh).results { namespace in
      try await FailoverDivergence(of: namespace, in: mesh) { ProgressLine.step("Checking", "\($1) topics in \($0)") }
    }
    var all = try results.map { try $0.get() }
    say(Array(all.map(lines).joined(separator: [""])))
    // The hold on a region that never returns must be able to end.
    if !all.allSatisfy(\.isKnown), !partial, !deliver || export != nil {
      if options.json { try scope.printJSON(all) }
      throw CommandFailure(
        "the divergence is unknown until all of these regions answer"
          + (export == nil ? "" : "; --partial exports what the others have"))
    }
    if let export {
      let (count, void): (Int, Int) = try await write(all, to: export.path, mesh)
      say(["Exported \(count) message\(count == 1 ? "" : "s") to \(export.path)."])
      let listed: Int = all.flatMap { $0.voidTransactions ?? [] }.reduce(0) { $0 &+ $1.messages }
      if void < listed {
        Output.note(
          "The export has only \(void) of the \(listed) messages of void transactions. The others were trimmed, or are "
            + "in regions with an earlier release, or in unlisted topics.\n")
      }
    }
    let ending: [Int] = all.indices.filter { (deliver || discard) && (!scope.all || all[$0].lateMessages == .hold) }
    ChangedRegions.announce(ending.flatMap { mesh.clients(of: all[$0].namespace) })
    if discard, !yes, all.contains(where: { $0.lateMessages == .hold }) {
      try Confirmation.ask(for: "discard", "The held messages will never be replicated", or: "--yes")
    }
    for index in ending {
      let operation: HomeOperation = HomeOperation(.endHold(discarding: discard), of: all[index].namespace, in: mesh)
      let result: FailoverResult = try await operation.run { _ in }
      all[index].lateMessages = result.home?.takeover?.lateMessages
      if let late = all[index].lateMessages { say(["\(all[index].namespace): the held messages \(late.fate)."]) }
    }
    if options.json { try scope.printJSON(all) }
  }

  private func say(_ lines: [String]) {
    if !options.json { print(lines) }
    fflush(nil)
  }

  /// Returns the number of lines, and how many of them belong to transactions. The file is complete and synced, or else removed: a discard may follow.
  private func write(_ all: [FailoverDivergence], to path: String, _ mesh: FailoverMesh) async throws -> (Int, Int) {
    func failure() -> CommandFailure { CommandFailure("cannot write \(path): \(String(cString: strerror(errno)))") }
    let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw failure() }
    defer { close(descriptor) }
    var (count, void): (Int, Int) = (0, 0)
    do {
      for divergence in all {
        let outcomes: [String: Bool] = (divergence.voidTransactions ?? []).reduce(into: [:]) {
          $0[$1.id] = $1.wasCommitted
        }
        try await divergence.read(in: mesh) { region, topic, entries in
          for entry in entries {
            var messages: [ExportedMessage] = try ExportedMessage.all(in: entry, of: topic, region: region)
            for index in messages.indices { messages[index].wasCommitted = entry.transaction.flatMap { outcomes[$0] } }
            let bytes: [UInt8] = try messages.flatMap { try JSONOutput.line($0) + [UInt8(ascii: "\n")] }
            guard Output.write(bytes, to: descriptor) else { throw failure() }
            count += messages.count
            if entry.transaction != nil { void += messages.count }
          }
          ProgressLine.step("Exporting", "\(count) messages")
        }
      }
      guard fsync(descriptor) == 0 else { throw failure() }
    } catch {
      unlink(path)
      throw error
    }
    return (count, void)
  }

  private func lines(of divergence: FailoverDivergence) -> [String] {
    func time(_ ms: Int64?) -> String { ms.flatMap { ISO8601.string(ms: $0) } ?? "-" }
    var notes: [String] = divergence.regions.compactMap { one in one.problem.map { "Unknown for \(one.name): \($0)" } }
    guard let late = divergence.lateMessages, let active = divergence.active else {
      return ["\(divergence.namespace): no forced failover is recorded."] + notes
    }
    var table = Self.table
    for region in divergence.regions {
      if region.topics?.isEmpty == true {
        notes.append("No \(divergence.voidTransactions == nil ? "" : "other ")messages were left in \(region.name).")
      }
      for topic in region.topics ?? [] {
        table.add(
          region.name, topic.topic, "\(topic.messages)", Humanize.bytes(Double(topic.bytes)),
          "\(topic.pendingMessages)", time(topic.firstStoredAtMs), time(topic.lastStoredAtMs))
        if let count = topic.withdrawnMessages {
          notes.append("\(topic.topic): \(count) of these got no receipt, so they are hidden instead of delivered.")
        }
        if let open = topic.undecidedMessages {
          notes.append(
            "\(topic.topic) has \(open) more in open transactions of \(region.name): they count if committed.")
        }
        guard topic.isTrimmed else { continue }
        notes.append("\(topic.topic) was trimmed in \(region.name): messages that are not pending may be missing.")
      }
    }
    let topics: [TopicDivergence] = divergence.regions.flatMap { $0.topics ?? [] }
    let exception: String = topics.contains { $0.withdrawnMessages != nil } ? ", unless they got no receipt" : ""
    let head =
      "\(divergence.namespace): messages that the forced failover to \(active) left behind \(late.fate)\(exception)."
    return [head] + (!table.rows.isEmpty ? table.lines(tables.layout) : []) + divergence.transactionLines + notes
  }
}
