import JSONCoding
import Commands

/// Verbs of `meridian ledgers` that check and change a ledger.
enum LedgerRepairVerbs {
  static let all: [any ParsableCommand.Type] = [
    Verify.self, Recover.self, Retry.self, Delete.self, Format.self,
  ]

  struct Verify: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "verify",
      abstract: "Verify all replicas of a ledger. Exits 0 if they are intact.",
      discussion: """
        Reads each entry from every bookie that should store it. Missing or damaged replicas are marked for \
        auto-recovery unless --no-mark is given. If the ledger is still open, its current segment is skipped.

        Example: meridian ledgers verify 7
        Example: meridian ledgers verify 7 --percentage 5 --rate 10M --no-mark
        """)
    @OptionGroup var target: LedgerTarget
    @Option(help: "Percentage of entries to check; the first and last of each segment are always checked.")
    var percentage = 100
    @Option(
      help: ArgumentHelp("Maximum read rate in bytes per second, such as 10M; 0 means no limit.", valueName: "size"))
    var rate = SizeArgument(0)
    @Flag(inversion: .prefixedNo, help: "Mark missing or damaged replicas for repair by auto-recovery.") var mark = true
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table("BOOKIE", "FINDING", "ENTRIES")

    func validate() throws {
      guard (0...100).contains(percentage) else { throw ValidationError("--percentage must be 0 to 100") }
    }

    func run() async throws {
      try await target.options.withSession("Verifying ledger \(target.ledger)", timeout: .seconds(24 * 3600)) {
        session in
        let found = try await session.send(
          .get(
            LedgersCommand.path("ledger/verify"),
            query: target.query + [
              ("percentage", "\(percentage)"), ("mark", "\(mark)"), ("bytes_per_second", "\(rate.bytes)"),
            ]))
        let isWhole =
          ["entriesBelowWriteQuorum", "entriesThatDiffer"].allSatisfy { found[$0].integerValue == 0 }
          && found["missing"].array.isEmpty && found["damaged"].array.isEmpty
        if target.options.json {
          try JSONOutput.print(found)
        } else {
          report(found, isWhole)
        }
        if !isWhole { throw ExitCode(1) }
      }
    }

    private func report(_ found: JSONValue, _ isWhole: Bool) {
      guard found["entriesChecked"].integerValue != 0 else {
        print("ledger \(target.ledger) is empty, or its first segment is still being written: nothing to compare")
        return
      }
      print(
        "ledger \(target.ledger): \(found["entriesChecked"].text) entries, \(found["copiesChecked"].text) replicas, "
          + "\(found["bytesChecked"].bytesText) compared")
      var table = Self.table
      for finding in ["missing", "damaged"] {
        for copies in found[finding].array { table.add(copies["bookie"].text, finding, LedgerFigures.range(copies)) }
      }
      for bookie in found["unreachableBookies"].array { table.add(bookie.text, "not responding", "-") }
      if !table.rows.isEmpty { table.print(tables.layout) }
      for (field, text) in [
        ("entriesBelowWriteQuorum", "with fewer intact replicas than the write quorum"),
        ("entriesBelowAckQuorum", "with fewer intact replicas than the ack quorum"),
        ("entriesWithoutCopy", "without any intact replica"), ("entriesThatDiffer", "whose replicas differ"),
      ] where found[field].integerValue ?? 0 > 0 {
        let count = found[field].text
        print("\(count) \(count == "1" ? "entry" : "entries") \(text)")
      }
      let isMarked = mark && !(found["missing"].array + found["damaged"].array).isEmpty
      print(isWhole ? "intact" : isMarked ? "not intact; marked for auto-recovery" : "not intact")
    }
  }

  struct Recover: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "recover", "Fence a ledger's writer and close the ledger at its last entry.",
      example: "ledgers recover 7 --confirm 7")
    @OptionGroup var target: LedgerTarget
    @OptionGroup var confirmation: Confirmation

    func run() async throws {
      try await target.options.withSession("Recovering ledger \(target.ledger)", timeout: .seconds(300)) { session in
        var ledger = try await target.summary(session)
        if ledger["state"] != .string("CLOSED") {
          let owner = LedgerFigures.owner(ledger)
          try await confirmation.require(
            "\(target.ledger)",
            "Ledger \(target.ledger)\(owner == "-" ? "" : " of \(owner)") is \(ledger["state"].text): its writer will "
              + "be fenced", in: session)
          ledger = try await session.send(
            .put(LedgersCommand.path("ledger/recover"), query: target.query + [("confirm", "\(target.ledger)")]))
        }
        if target.options.json { return try JSONOutput.print(ledger) }
        print(
          "ledger \(target.ledger) is closed with \(LedgerFigures.entries(ledger)) entries, \(ledger["length"].bytesText)"
        )
      }
    }
  }

  struct Retry: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "retry", "Retry the repair of a ledger now, without waiting for the backoff after failed attempts.",
      example: "ledgers retry 7")
    @OptionGroup var target: LedgerTarget

    func run() async throws {
      try await target.options.withSession { session in
        try await session.send(.put(LedgersCommand.path("ledger/retry"), query: target.query))
      }
    }
  }

  struct Delete: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "delete", "Permanently delete a ledger; a topic that still references it loses those messages.",
      example: "ledgers delete 7 --confirm 7")
    @OptionGroup var target: LedgerTarget
    @OptionGroup var confirmation: Confirmation

    func run() async throws {
      try await target.options.withSession { session in
        let ledger = try await target.summary(session)
        let owner = LedgerFigures.owner(ledger)
        try await confirmation.require(
          "\(target.ledger)",
          "Ledger \(target.ledger)\(owner == "-" ? "" : " of \(owner)"), with \(LedgerFigures.entries(ledger)) "
            + "entries, will be permanently deleted", in: session)
        let answer = try await session.send(
          .delete(LedgersCommand.path("ledger/delete"), query: target.query + [("confirm", "\(target.ledger)")]))
        if target.options.json { try JSONOutput.print(answer) } else { print("ledger \(target.ledger) deleted") }
      }
    }
  }

  struct Format: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "format", abstract: "Delete ALL ledgers in the region, and the cookies of its bookies.",
      discussion: """
        All data on the bookies becomes permanently unreadable. Stop every bookie first, and empty its directories \
        before restarting it. The request must therefore go to a process that runs no bookies.

        Example: meridian ledgers format --confirm 'delete all ledgers'
        """)
    @OptionGroup var options: AdminOptions
    @OptionGroup var confirmation: Confirmation

    func run() async throws {
      let word = "delete all ledgers"
      try await options.withSession("Deleting all ledgers", timeout: .seconds(3600)) { session in
        try await confirmation.require(word, "Every ledger will be permanently deleted", in: session)
        let answer = try await session.send(.put(LedgersCommand.path("ledger/format"), query: [("confirm", word)]))
        if options.json {
          try JSONOutput.print(answer)
        } else {
          print("\(answer["deletedLedgers"].text) ledgers deleted")
        }
      }
    }
  }
}
