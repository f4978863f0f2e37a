import Catalog
import Commands
import EventLoops
import JSONCoding

/// `meridian bookie replace`.
struct BookieReplaceCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "replace", abstract: "Let a bookie that lost its disks start again under the same id.",
    discussion: """
      Send this command to a broker. Empty all journal and ledger directories of the bookie, and start it. It accepts \
      writes at once, and auto-recovery restores its replicas. No spare bookie is needed.
      Example: meridian bookie replace bookie-2 --confirm bookie-2
      """)

  @OptionGroup var target: BookieServiceVerbs.Target
  @OptionGroup var confirmation: Confirmation
  @Flag(help: "Continue even if some entries have no replica on a running bookie.") var allowLoss: Bool = false

  func run() async throws {
    let id: String = target.bookie
    let isKnown: Bool = try await target.options.withSession(timeout: .seconds(300)) { session in
      try await confirmation.require(id, "The replicas on bookie \(id) will be treated as lost", in: session)
      // A killed bookie stays registered until its lease expires.
      for _ in 0..<30 {
        let all: [JSONValue] = try await session.send(.get(LedgersCommand.path("bookie/list_all"))).array
        guard let bookie = all.first(where: { $0["bookieId"].text == id }) else { return false }
        if bookie["state"].text == "unavailable" { break }
        try await pause(for: .seconds(1))
      }
      try await session.send(
        .put(LedgersCommand.path("autorecovery/replace"), query: [("allow_loss", "\(allowLoss)")], target.body))
      return true
    }
    if target.options.json { return try JSONOutput.print(["replaced": isKnown]) }
    print(
      isKnown
        ? "\(id) can now start on empty directories; `meridian members list` shows it as up when its replicas are restored"
        : "the region has no bookie \(id), so a new one can start under that id; nothing was changed")
  }
}
