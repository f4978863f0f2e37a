import Commands

/// `meridian autorecovery`: the repair of ledgers.
struct AutoRecoveryCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "autorecovery", abstract: "Enable, disable and monitor automatic ledger repair.",
    discussion: "Example: meridian autorecovery status",
    subcommands: [
      Status.self, Enable.self, Disable.self, Audit.self,
    ])

  struct Status: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "status", "Show whether auto-recovery is enabled, the current auditor, and pending repairs.",
      example: "autorecovery status")
    @OptionGroup var options: AdminOptions
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    func run() async throws {
      try await options.withSession { session in
        let status = try await session.send(.get(LedgersCommand.path("autorecovery/details")))
        if options.json { return try JSONOutput.print(status) }
        var rows = Table.fields
        rows.add(
          "auto-recovery", status["isEnabled"].isTrue ? "on" : "off, since \(status["disabledSinceMs"].timeText)")
        rows.add("auditor", status["auditor"] == .null ? "none at the moment" : status["auditor"].text)
        rows.add("ledgers waiting for repair", status["underReplicatedLedgers"].text)
        rows.add("ledgers with lost entries", status["unrecoverableLedgers"].text)
        rows.add("being repaired", status["ledgersInRepair"].text)
        rows.add("last scan for lost bookies", status["lastBookieCheckMs"].ageText)
        rows.add("last content check", status["lastContentCheckMs"].ageText)
        let pending: String = status["isPlacementCheckPending"].isTrue ? " (another one is pending)" : ""
        rows.add("last placement check", status["lastPlacementCheckMs"].ageText + pending)
        rows.print(tables.layout)
      }
    }
  }

  struct Enable: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "enable", "Enable ledger audits and repairs in the whole region.", example: "autorecovery enable")
    @OptionGroup var options: AdminOptions

    func run() async throws { try await AutoRecoveryCommand.set(true, options) }
  }

  struct Disable: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "disable", "Disable audits and repairs in the whole region, for example during a bookie upgrade.",
      example: "autorecovery disable")
    @OptionGroup var options: AdminOptions

    func run() async throws { try await AutoRecoveryCommand.set(false, options) }
  }

  struct Audit: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "audit", "Start an audit of bookies, ledger contents and replica placement now.", example: "autorecovery audit")
    @OptionGroup var options: AdminOptions

    func run() async throws {
      try await options.withSession { session in
        let status = try await session.send(.get(LedgersCommand.path("autorecovery/details")))
        guard status["isEnabled"].isTrue else {
          throw CommandFailure(
            "cannot audit while auto-recovery is off; run `meridian autorecovery enable` first")
        }
        try await session.send(.put(LedgersCommand.path("autorecovery/trigger_audit")))
        if !options.json { print("audit requested; `meridian autorecovery status` shows when each check started") }
      }
    }
  }

  private static func set(_ isEnabled: Bool, _ options: AdminOptions) async throws {
    try await options.withSession { session in
      try await session.send(
        .put(LedgersCommand.path("autorecovery/status"), query: [("enabled", "\(isEnabled)")]))
    }
  }
}
