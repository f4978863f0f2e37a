import AdminClient
import JSONCoding
import Commands
import MeshHealth

/// Verbs of `meridian bookie` that only look.
enum BookieReportVerbs {
  static let all: [any ParsableCommand.Type] = [
    List.self, State.self, Info.self, Config.self, Disk.self, Ledgers.self, Entries.self, Damaged.self, Limbo.self,
    LastMark.self,
    Files.self, Sanity.self,
  ]

  struct List: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "list", "List all bookies in the region, across all processes.", example: "bookie list")
    @OptionGroup var options: AdminOptions
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table([
      ("BOOKIE", .left), ("STATE", .left), ("ADDRESS", .left), ("RACK", .left), ("GROUP", .left), ("FREE", .right),
      ("SIZE", .right), ("HERE", .left),
    ])

    func run() async throws {
      try await options.withSession { session in
        let answer = try await session.send(.get("/api/v1/bookie/list_all"))
        if options.json { return try JSONOutput.print(answer) }
        var table = Self.table
        for bookie in answer.array {
          let address = bookie["host"] == .null ? "-" : "\(bookie["host"].text):\(bookie["port"].text)"
          table.add(
            bookie["bookieId"].text, bookie["state"].text, address, bookie["rack"].text, bookie["group"].text,
            bookie["freeDiskBytes"].bytesText, bookie["totalDiskBytes"].bytesText, bookie["isLocal"].isTrue ? "yes" : ""
          )
        }
        table.print(tables.layout)
      }
    }
  }

  struct State: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "state", "Show each bookie's state, usage and problems.", example: "bookie state")
    @OptionGroup var target: BookieTarget
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table([
      ("BOOKIE", .left), ("MODE", .left), ("LEDGERS", .right), ("LOGS", .right), ("LIVE", .right),
      ("CACHED", .right), ("DAMAGED", .right), ("NOTES", .left),
    ])

    func run() async throws {
      try await target.options.withSession { session in
        let answers = try await target.ask(session, "bookie/details")
        if target.options.json { return try BookieTarget.printJSON(answers) }
        var table = Self.table
        for (bookie, details) in answers {
          table.add(
            bookie, details["mode"].text, details["ledgers"].text, details["entryLogs"].text,
            details["liveEntryLogBytes"].bytesText, details["writeCacheBytes"].bytesText,
            details["damagedEntries"].text, Self.notes(details))
        }
        table.print(tables.layout)
      }
    }

    private static func notes(_ details: JSONValue) -> String {
      var notes: [String] = []
      if details["readOnlyForced"].isTrue { notes.append("made read-only by an operator") }
      if details["inLimbo"].isTrue { notes.append("in limbo: part of its journal was lost") }
      if details["runningCompaction"] != .null {
        notes.append("\(details["runningCompaction"].text) compaction running")
      }
      if !details["suspendedCompactions"].array.isEmpty {
        notes.append("suspended: \(details["suspendedCompactions"].text) compaction")
      }
      for (field, text) in [
        ("quarantinedEntryLogs", "damaged entry logs"), ("failedFlushes", "failed flushes"),
        ("refusedMassDeletes", "mass deletions refused"),
        ("orphanedLedgers", "orphaned ledgers (`meridian ledgers orphaned`)"),
      ] where details[field].integerValue ?? 0 > 0 {
        notes.append("\(details[field].text) \(text)")
      }
      return notes.joined(separator: "; ")
    }
  }

  struct Info: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "info", "Show all statistics of a bookie.", example: "bookie info --bookie bookie-1")
    @OptionGroup var target: BookieTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    func run() async throws {
      try await target.options.withSession { session in
        var answers: [(bookie: String, answer: JSONValue)] = []
        let spaces = try await target.ask(session, "bookie/info")
        for (details, space) in zip(try await target.ask(session, "bookie/details"), spaces) {
          let fields = details.answer.object.merging(space.answer.object) { own, _ in own }
          answers.append((details.bookie, .object(fields)))
        }
        if target.options.json { return try BookieTarget.printJSON(answers) }
        for (index, answer) in answers.enumerated() {
          if index > 0 { print() }
          var table = Table.fields
          for (key, value) in answer.answer.object.sorted(by: { $0.key < $1.key }) {
            let isSize = key.hasSuffix("Bytes") || key.hasSuffix("Space")
            table.add(key, isSize ? "\(value.text) (\(value.bytesText))" : value.text)
          }
          table.print(tables.layout)
        }
      }
    }
  }

  struct Config: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "config", "Show a bookie's settings, using BookKeeper's key names.", example: "bookie config --bookie bookie-1")
    @OptionGroup var target: BookieTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    func run() async throws {
      try await target.options.withSession { session in
        let answers = try await target.ask(session, "config/server_config")
        if target.options.json { return try BookieTarget.printJSON(answers) }
        for (index, answer) in answers.enumerated() {
          if index > 0 { print() }
          AdminSession.printRows(answer.answer, layout: tables.layout)
        }
      }
    }
  }

  struct Disk: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "disk", "Show the disk usage of each bookie directory.", example: "bookie disk")
    @OptionGroup var target: BookieTarget
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table([
      ("BOOKIE", .left), ("USE", .left), ("SIZE", .right), ("FREE", .right), ("USED", .right), ("LEVEL", .left),
      ("DIRECTORY", .left),
    ])

    func run() async throws {
      try await target.options.withSession { session in
        let answers = try await target.ask(session, "bookie/disk_usage")
        if target.options.json { return try BookieTarget.printJSON(answers) }
        var table = Self.table
        for (bookie, disks) in answers {
          for disk in disks.array {
            table.add(
              bookie, disk["use"].text, disk["totalBytes"].bytesText, disk["freeBytes"].bytesText,
              Humanize.fixed((disk["usage"].doubleValue ?? 0) * 100, digits: 1) + " %", disk["level"].text,
              disk["directory"].text)
          }
        }
        table.print(tables.layout)
      }
    }
  }

  struct Ledgers: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "ledgers", "List the ledgers stored on a bookie.", example: "bookie ledgers --bookie bookie-1")
    @OptionGroup var target: BookieTarget
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table([
      ("BOOKIE", .left), ("LEDGER", .right), ("LAST ENTRY", .right), ("STATE", .left),
    ])

    func run() async throws {
      try await target.options.withSession { session in
        var table = Self.table
        var answers: [(bookie: String, answer: JSONValue)] = []
        for bookie in try await target.bookies(session) {
          var ledgers: [JSONValue] = []
          var after: JSONValue = .integer(-1)
          while after != .null {
            let page = try await session.send(
              .get(
                BookieTarget.path(bookie, "bookie/ledgers"), query: [("after", after.text), ("limit", "10000")]))
            ledgers += page["ledgers"].array
            after = page["next"]
          }
          for ledger in ledgers {
            let states = [(ledger["fenced"], "fenced"), (ledger["inLimbo"], "in limbo")]
            table.add(
              bookie, ledger["ledgerId"].text, ledger["lastEntry"].text,
              states.filter { $0.0.isTrue }.map(\.1).joined(separator: ", "))
          }
          answers.append((bookie, .array(ledgers)))
        }
        if target.options.json { try BookieTarget.printJSON(answers) } else { table.print(tables.layout) }
      }
    }
  }

  struct Entries: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "entries", "Show which entries of a ledger each bookie stores.", example: "bookie entries 7")
    @OptionGroup var target: BookieTarget
    @Argument(help: "Ledger id.") var ledger: Int64
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table("BOOKIE", "ENTRIES", "STATE")

    func run() async throws {
      try await target.options.withSession { session in
        var answers: [(bookie: String, answer: JSONValue)] = []
        for bookie in try await target.bookies(session) {
          do {
            let call = AdminCall.get(
              BookieTarget.path(bookie, "bookie/ledger_entries"), query: [("ledger_id", "\(ledger)")])
            let answer: JSONValue = try await session.send(call)
            answers.append((bookie, answer))
          } catch let error as AdminClientError where error.status == 404 {
            continue
          }
        }
        guard !answers.isEmpty else {
          throw CommandFailure("no bookie in this process has entries of ledger \(ledger)")
        }
        if target.options.json { return try BookieTarget.printJSON(answers) }
        var table = Self.table
        for (bookie, answer) in answers {
          let ranges = answer["entries"].array.map { range in
            range["first"] == range["last"] ? range["first"].text : "\(range["first"].text)-\(range["last"].text)"
          }
          let shown = ranges.prefix(20).joined(separator: ",")
          table.add(
            bookie,
            ranges.isEmpty ? "none" : ranges.count > 20 ? "\(shown) and \(ranges.count - 20) more ranges" : shown,
            answer["ledger"]["fenced"].isTrue ? "fenced" : "")
        }
        table.print(tables.layout)
      }
    }
  }

  struct Damaged: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "damaged", "List damaged entries that are waiting to be restored.", example: "bookie damaged")
    @OptionGroup var target: BookieTarget
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table([
      ("BOOKIE", .left), ("LEDGER", .right), ("COUNT", .right), ("ENTRIES", .left),
    ])

    func run() async throws {
      try await target.options.withSession { session in
        let answers = try await target.ask(session, "bookie/damaged")
        let limbo = try await target.ask(session, "bookie/limbo")
        if target.options.json {
          return try BookieTarget.printJSON(
            zip(answers, limbo).map { ($0.bookie, .object(["damaged": $0.answer, "limbo": $1.answer])) })
        }
        var table = Self.table
        for (bookie, answer) in answers {
          for damage in answer.array {
            let entries = damage["entries"].array.map(\.text)
            table.add(
              bookie, damage["ledgerId"].text, String(entries.count),
              entries.prefix(20).joined(separator: ",") + (entries.count > 20 ? ",…" : ""))
          }
        }
        if answers.allSatisfy({ $0.answer.array.isEmpty }) {
          print("no damaged entries")
        } else {
          table.print(tables.layout)
        }
        for (bookie, answer) in limbo where answer["inLimbo"].isTrue {
          print(
            "\(bookie) lost part of its journal and may be missing entries of \(answer["ledgers"].array.count) ledgers")
        }
      }
    }
  }

  struct Limbo: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "limbo", abstract: "Show which bookies may be missing entries because of journal damage.",
      discussion: """
        A bookie in limbo reports missing data as "unknown" until auto-recovery has compared its ledgers with their \
        other replicas. It then leaves limbo automatically. Use `meridian bookie leave-limbo` to stop waiting and \
        accept the loss.

        Example: meridian bookie limbo
        """)
    @OptionGroup var target: BookieTarget
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table([
      ("BOOKIE", .left), ("IN LIMBO", .left), ("LEDGERS", .right), ("WHICH", .left),
    ])

    func run() async throws {
      try await target.options.withSession { session in
        let answers = try await target.ask(session, "bookie/limbo")
        if target.options.json { return try BookieTarget.printJSON(answers) }
        var table = Self.table
        for (bookie, answer) in answers {
          let ledgers = answer["ledgers"].array.map(\.text)
          table.add(
            bookie, answer["inLimbo"].isTrue ? "yes" : "no", "\(ledgers.count)",
            ledgers.prefix(20).joined(separator: ",") + (ledgers.count > 20 ? ",…" : ""))
        }
        table.print(tables.layout)
      }
    }
  }

  struct LastMark: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "last-mark", "Show the position from which each journal would be replayed.", example: "bookie last-mark")
    @OptionGroup var target: BookieTarget
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table([("BOOKIE", .left), ("MARK", .right), ("JOURNAL", .left)])

    func run() async throws {
      try await target.options.withSession { session in
        let answers = try await target.ask(session, "bookie/last_log_mark")
        if target.options.json { return try BookieTarget.printJSON(answers) }
        var table = Self.table
        for (bookie, answer) in answers {
          for (journal, mark) in answer.object.sorted(by: { $0.key < $1.key }) { table.add(bookie, mark.text, journal) }
        }
        table.print(tables.layout)
      }
    }
  }

  struct Files: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "files", "List each bookie's files.", example: "bookie files --bookie bookie-1")
    @OptionGroup var target: BookieTarget
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table("BOOKIE", "KIND", "FILES")

    func run() async throws {
      try await target.options.withSession { session in
        let answers = try await target.ask(session, "bookie/list_disk_file")
        if target.options.json { return try BookieTarget.printJSON(answers) }
        var table = Self.table
        for (bookie, answer) in answers {
          for (kind, files) in answer.object.sorted(by: { $0.key > $1.key }) {
            let names = files.text.split(whereSeparator: \.isWhitespace)
            table.add(
              bookie, kind.hasSuffix(" files") ? String(kind.dropLast(6)) : kind,
              names.isEmpty ? "-" : names.joined(separator: " "))
          }
        }
        table.print(tables.layout)
      }
    }
  }

  struct Sanity: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "sanity", "Write, read back and delete test entries on each bookie. Exits 0 on success.",
      example: "bookie sanity")
    @OptionGroup var target: BookieTarget

    func run() async throws {
      try await target.options.withSession { session in
        let answers = try await target.ask(session, "bookie/sanity")
        if target.options.json { return try BookieTarget.printJSON(answers) }
        for (bookie, answer) in answers {
          print("\(bookie): \(answer["readOnly"].isTrue ? "read-only, so nothing was written to it" : "ok")")
        }
      }
    }
  }
}
