import JSONCoding
import Commands
import EventLoops

extension BookieMaintenanceVerbs {
  struct CollectGarbage: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "gc", abstract: "Run garbage collection to remove deleted ledgers from a bookie.",
      discussion: """
        A ledger's disk space is freed once its entry logs contain no other data or have been compacted. A ledger \
        without entries is removed only after two consecutive scans find it deleted; --rounds 2 runs both scans now.

        A ledger that is missing from the metadata store but was never deleted is kept. List such ledgers with \
        `meridian ledgers orphaned`, and re-attach them to their topic with `meridian ledgers adopt`. To delete them \
        permanently, pass their count (or a higher number) to --confirm.

        --over-replicated removes closed ledgers whose metadata assigns all entries to other bookies, holding the \
        auto-recovery lock for each. If that applies to most of the bookie's ledgers, --confirm is required too, \
        because metadata restored from an old backup lists the bookies that were used before later repairs.

        Example: meridian bookie gc --all --rounds 2
        Example: meridian bookie gc --bookie bookie-1 --confirm 1520
        Example: meridian bookie gc --bookie bookie-1 --over-replicated
        Example: meridian bookie gc --bookie bookie-1 --over-replicated --confirm 1520
        """)
    @OptionGroup var target: BookieChangeTarget
    @Option(help: "Number of garbage collection scans to run.") var rounds = 1
    @Option(
      help: ArgumentHelp(
        "Allow up to this many ledgers to be deleted, after the bookie has refused to delete so many at once.",
        valueName: "number"))
    var confirm: Int?
    @Flag(help: "Remove this bookie's copies of ledgers that are now assigned to other bookies.") var overReplicated =
      false

    func validate() throws {
      guard (1...10).contains(rounds) else { throw ValidationError("--rounds must be 1 to 10") }
      guard confirm == nil || (rounds == 1 && !target.all) else {
        throw ValidationError("--confirm can be used only with --rounds 1 and a single bookie")
      }
      guard !overReplicated || rounds == 1 else { throw ValidationError("--over-replicated supports only one round") }
    }

    func run() async throws {
      let body = JSONValue.object(["forceMajor": .bool(false), "forceMinor": .bool(false)])
      if overReplicated { return try await collectOverReplicated(body) }
      let query = [("wait", "true")] + (confirm.map { [("confirm", "\($0)")] } ?? [])
      for round in 1...rounds {
        let isLast = round == rounds
        try await target.change(
          printsJSON: isLast,
          { .put(BookieTarget.path($0, "bookie/gc"), query: query, body) },
          { answer in
            if answer["refusedMassDeletes"].integerValue ?? 0 > 0 {
              let count = answer["refusedLedgers"].text
              throw CommandFailure(
                "most ledgers (\(count)) are missing from the metadata store but were never deleted, so they were "
                  + "kept; check that the store is intact; to delete them, repeat the command for this bookie with "
                  + "--confirm \(count)")
            }
            let removed = answer["removedLedgers"].text
            let kept = answer["refusedLedgers"].integerValue ?? 0
            return "\(removed) ledger\(removed == "1" ? "" : "s") removed" + (isLast ? "" : ", scanning again")
              + (kept == 0 ? "" : "; kept \(kept) that have no metadata: see `meridian ledgers orphaned`")
          })
      }
    }

    /// Has the search made, which takes its time, and waits for its end.
    private func collectOverReplicated(_ body: JSONValue) async throws {
      let options = target.target.options
      try await options.withSession(timeout: .seconds(120)) { session in
        var answers: [(bookie: String, answer: JSONValue)] = []
        for bookie in try await target.bookies(session) {
          let details = AdminCall.get(BookieTarget.path(bookie, "bookie/details"))
          ProgressLine.step("Removing over-replicated ledgers from \(bookie)")
          let before = try await session.send(details)
          let path = BookieTarget.path(bookie, "bookie/gc")
          let query = [("over_replicated", "true")] + (confirm.map { [("confirm", "\($0)")] } ?? [])
          try await session.send(.put(path, query: query, body))
          while try await session.send(.get(path))["is_in_force_gc"].text == "true" {
            try await pause(for: .milliseconds(100))
          }
          let after = try await session.send(details)
          let count = after["refusedOverReplicatedLedgers"].integerValue ?? 0
          if count > 0, Self.growth("refusedMassDeletes", before, after) > 0 {
            throw CommandFailure(
              "\(bookie): the metadata store assigns most ledgers (\(count)) to other bookies, so none were removed; "
                + "check that it was not restored from an old backup; if it is correct, run: meridian bookie gc "
                + "--bookie \(bookie) --over-replicated --confirm \(count)")
          }
          let removed = Self.growth("overReplicatedLedgers", before, after)
          if !options.json { print("\(bookie): \(removed) over-replicated ledger\(removed == 1 ? "" : "s") removed") }
          answers.append((bookie, .object(["removedLedgers": .integer(removed)])))
        }
        if options.json { try BookieTarget.printJSON(answers) }
      }
    }

    /// By how much a number of a bookie's details has grown.
    private static func growth(_ name: String, _ before: JSONValue, _ after: JSONValue) -> Int64 {
      (after[name].integerValue ?? 0) - (before[name].integerValue ?? 0)
    }
  }

  struct LeaveLimbo: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "leave-limbo",
      abstract: """
        Take a bookie out of limbo (waiting for auto-recovery), accepting the loss of entries from its damaged \
        journal.
        """,
      discussion: """
        A bookie leaves limbo automatically once auto-recovery has restored the lost entries. Use this command if \
        they cannot be restored. The bookie then reports missing entries as nonexistent, and entries that no other \
        bookie has are lost.

        Example: meridian bookie leave-limbo --bookie bookie-1 --confirm bookie-1
        """)
    @OptionGroup var target: BookieTarget
    @OptionGroup var confirmation: Confirmation

    func run() async throws {
      try await target.options.withSession(timeout: .seconds(120)) { session in
        let bookies = try await target.bookies(session)
        guard let bookie = bookies.first, bookies.count == 1 else {
          throw CommandFailure("the process at \(session.address) runs several bookies: select one with --bookie")
        }
        try await confirmation.require(
          bookie, "Any entries that bookie \(bookie) lost and that no other bookie has will be permanently lost",
          in: session)
        let answer = try await session.send(
          .put(BookieTarget.path(bookie, "bookie/leave_limbo"), query: [("confirm", bookie)]))
        if target.options.json {
          try BookieTarget.printJSON([(bookie, answer)])
        } else {
          print(
            """
            \(bookie): left limbo and no longer waits for lost entries to be restored; \(answer["ledgers"].text) \
            ledgers were affected
            """)
        }
      }
    }
  }
}
