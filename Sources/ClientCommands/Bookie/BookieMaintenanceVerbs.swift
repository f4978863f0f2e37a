import JSONCoding
import Bytes
import Commands
import EventLoops
import Glibc
import MeshHealth

/// Verbs of `meridian bookie` that have something done.
enum BookieMaintenanceVerbs {
  static let all: [any ParsableCommand.Type] = [
    ReadOnly.self, CollectGarbage.self, Compact.self, SuspendCompaction.self, ResumeCompaction.self, Scrub.self,
    Flush.self, LeaveLimbo.self, BookieReplaceCommand.self,
  ]

  enum Switch: String, CaseIterable, ExpressibleByArgument { case on, off }
  enum Kind: String, CaseIterable, ExpressibleByArgument { case minor, major }

  struct ReadOnly: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "readonly", "Force a bookie to be read-only until it restarts, or make it writable again.",
      example: "bookie readonly on --bookie bookie-2")
    @OptionGroup var target: BookieChangeTarget
    @Argument(help: "`on` forces read-only mode; with `off`, the bookie accepts writes unless its disks are full.")
    var wish: Switch

    func run() async throws {
      let body = JSONValue.object(["readOnly": .bool(wish == .on)])
      try await target.change({ .put(BookieTarget.path($0, "bookie/state/readonly"), body) }) {
        $0["readOnly"].isTrue ? "read-only" : "writable"
      }
    }
  }

  struct Compact: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "compact", abstract: "Compact entry logs to reclaim the space of deleted ledgers.",
      discussion: """
        Minor compaction rewrites entry logs that are nearly empty; major compaction also rewrites those that are \
        partly empty. See minorCompactionThreshold and majorCompactionThreshold in `meridian bookie config`.

        Example: meridian bookie compact major --bookie bookie-1 --wait
        """)
    @OptionGroup var target: BookieChangeTarget
    @Argument(help: "Compaction type: minor or major.") var kind: Kind
    @Flag(help: "Wait until the operation completes.") var wait = false

    func run() async throws {
      let options = target.target.options
      let isMajor = kind == .major
      let body = JSONValue.object(["forceMajor": .bool(isMajor), "forceMinor": .bool(!isMajor)])
      try await options.withSession(timeout: .seconds(120)) { session in
        var answers: [(bookie: String, answer: JSONValue)] = []
        for bookie in try await target.bookies(session) {
          let details = AdminCall.get(BookieTarget.path(bookie, "bookie/details"))
          let before = try await session.send(details)["reclaimedCompactionBytes"].integerValue ?? 0
          try await session.send(.put(BookieTarget.path(bookie, "bookie/gc"), body))
          guard wait else {
            if !options.json { print("\(bookie): \(kind.rawValue) compaction started") }
            answers.append((bookie, .object(["isDone": .bool(false)])))
            continue
          }
          ProgressLine.step("Compacting the entry logs of \(bookie)")
          let state = AdminCall.get(BookieTarget.path(bookie, "bookie/gc_details"))
          while try await session.send(state).array.contains(where: { $0["forceCompacting"].isTrue }) {
            try await pause(for: .milliseconds(100))
          }
          let freed = (try await session.send(details)["reclaimedCompactionBytes"].integerValue ?? 0) - before
          if !options.json {
            print("\(bookie): \(kind.rawValue) compaction done, \(Humanize.bytes(Double(max(0, freed)))) freed")
          }
          answers.append((bookie, .object(["isDone": .bool(true), "freedBytes": .integer(freed)])))
        }
        if options.json { try BookieTarget.printJSON(answers) }
      }
    }
  }

  /// What `suspend-compaction` and `resume-compaction` take.
  struct Kinds: ParsableArguments {
    @OptionGroup var target: BookieChangeTarget
    @Argument(help: "Compaction type: minor or major; defaults to both.") var kind: Kind?

    func change(_ path: String, _ verb: String, _ done: String) async throws {
      let kinds = kind.map { [$0] } ?? Kind.allCases
      let body = JSONValue.object(
        NameMap(kinds.map { ("\(verb)\($0.rawValue.capitalized)", JSONValue.bool(true)) }))
      try await target.change({ .put(BookieTarget.path($0, path), body) }) { _ in
        "\(kinds.map(\.rawValue).joined(separator: " and ")) compaction \(done)"
      }
    }
  }

  struct SuspendCompaction: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "suspend-compaction", "Prevent new compactions from starting; a running compaction continues.",
      example: "bookie suspend-compaction major --all")
    @OptionGroup var kinds: Kinds

    func run() async throws {
      try await kinds.change("bookie/gc/suspend_compaction", "suspend", "suspended")
    }
  }

  struct ResumeCompaction: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "resume-compaction", "Allow compactions to start again.", example: "bookie resume-compaction --all")
    @OptionGroup var kinds: Kinds

    func run() async throws {
      try await kinds.change("bookie/gc/resume_compaction", "resume", "resumed")
    }
  }

  struct Scrub: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "scrub", abstract: "Verify every record that a bookie stores.",
      discussion: """
        Auto-recovery repairs damaged entries from other bookies; `meridian bookie damaged` lists those awaiting \
        repair. With --wait, the exit code is 1 if damage is found.

        Example: meridian bookie scrub --bookie bookie-1 --wait
        """)
    @OptionGroup var target: BookieChangeTarget
    @Flag(help: "Wait until the operation completes.") var wait = false
    @Flag(help: "Show the progress of the verification (scrub) without starting a new one.") var status = false
    @OptionGroup var tables: TableOptions = TableOptions(Self.table)

    private static let table: Table = Table([
      ("BOOKIE", .left), ("RUNNING", .left), ("COMPLETED", .right), ("ENTRIES", .right), ("BYTES", .right),
      ("DAMAGED NOW", .right),
    ])

    func run() async throws {
      let options = target.target.options
      try await options.withSession { session in
        let bookies = status ? try await target.target.bookies(session) : try await target.bookies(session)
        var answers: [(bookie: String, answer: JSONValue)] = []
        for bookie in bookies {
          let path = BookieTarget.path(bookie, "bookie/scrub")
          var answer = try await session.send(status ? .get(path) : .put(path))
          while wait, answer["running"].isTrue {
            ProgressLine.step(
              "Scrubbing \(bookie)", "\(answer["verifiedEntries"].text) entries, \(answer["verifiedBytes"].bytesText)")
            try await pause(for: .milliseconds(200))
            answer = try await session.send(.get(path))
          }
          answers.append((bookie, answer))
        }
        if options.json {
          try BookieTarget.printJSON(answers)
        } else {
          var table = Self.table
          for (bookie, answer) in answers {
            table.add(
              bookie, answer["running"].isTrue ? "yes" : "no", answer["completed"].text,
              answer["verifiedEntries"].text, answer["verifiedBytes"].bytesText, answer["damagedEntries"].text)
          }
          table.print(tables.layout)
        }
        if wait, answers.contains(where: { $0.answer["damagedEntries"].integerValue ?? 0 > 0 }) { throw ExitCode(1) }
      }
    }
  }

  struct Flush: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "flush", "Flush a bookie's write cache to its entry logs and trim its journal.",
      example: "bookie flush --all")
    @OptionGroup var target: BookieChangeTarget

    func run() async throws {
      try await target.change({ .put(BookieTarget.path($0, "bookie/flush")) }) { _ in "flushed" }
    }
  }
}
