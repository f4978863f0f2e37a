import JSONCoding
import Commands

/// `meridian ledgers`: look into ledgers, repair them, and take bookies out of service.
struct LedgersCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "ledgers", abstract: "Inspect and repair ledgers, and decommission bookies.",
    discussion: """
      Subcommands that delete data or fence a writer ask you to type a confirmation word, or to pass it with \
      --confirm.

      Example: meridian ledgers list --topic demo/orders/created
      Example: meridian ledgers decommission bookie-2 --wait
      """,
    subcommands: LedgerReportVerbs.all + LedgerRepairVerbs.all + OrphanVerbs.all + BookieServiceVerbs.all)

  /// `path` below `/api/v1/`.
  static func path(_ path: String) -> String { "/api/v1/\(path)" }
}

/// One ledger, and the region that has it.
struct LedgerTarget: ParsableArguments {
  @OptionGroup var options: AdminOptions
  @Argument(help: ArgumentHelp("Ledger id.", valueName: "ledger")) private var given: Int64

  /// Without the failover epoch that clients see in the high bits.
  var ledger: Int64 { given % (1 << 53) }

  func validate() throws {
    guard given >= 0 else { throw ValidationError("invalid ledger id \(given)") }
  }

  var query: [(String, String)] { [("ledger_id", "\(given)")] }

  /// The ledger's metadata.
  func summary(_ session: AdminSession) async throws -> JSONValue {
    try await session.send(.get(LedgersCommand.path("ledger/metadata"), query: query))["\(ledger)"]
  }
}
