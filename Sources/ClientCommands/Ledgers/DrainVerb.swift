import Commands
import EventLoops
import JSONCoding

/// `meridian ledgers drain`: decommissioning for scripts, which need a check beforehand and an exit code afterwards.
struct DrainVerb: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "drain", abstract: "Decommission a bookie from a script, if the other bookies can take its ledgers.",
    discussion: """
      Exits 0 when no ledger needs the bookie, or if the region does not know it. It refuses if too few writable bookies \
      would remain, and returns the bookie to service after 10 minutes without progress. Afterwards, stop the bookie and \
      repeat the command with --stopped.

      Example: meridian ledgers drain bookie-5
      """)

  @OptionGroup var target: BookieServiceVerbs.Target
  @Flag(help: "Also wait until the region has forgotten the stopped bookie, whose directories can then be deleted.")
  var stopped: Bool = false

  func run() async throws {
    try await target.options.withSession(timeout: .seconds(300)) { session in
      let known: [String] = try await bookies(session)
      guard known.contains(target.bookie) else { return Output.note("the region has no bookie \(target.bookie)\n") }
      let retirement = BookieRetirement(session: session, patience: .seconds(600))
      let serving: Set<String> = try await retirement.check(
        leaving: [target.bookie], staying: known.filter { $0 != target.bookie })
      do { try await retirement.drain([target.bookie]) } catch {
        if serving.contains(target.bookie) { try await retirement.recommission([target.bookie]) }
        throw error
      }
      // A bookie that was killed stays registered until its session expires.
      let deadline: NIODeadline = .now() + .seconds(60)
      while stopped, try await bookies(session).contains(target.bookie) {
        guard NIODeadline.now() < deadline else { throw CommandFailure("\(target.bookie) is still running; stop it") }
        try await retirement.drain([target.bookie])
      }
    }
  }

  private func bookies(_ session: AdminSession) async throws -> [String] {
    try await session.send(.get(LedgersCommand.path("bookie/list_all"))).array.map { $0["bookieId"].text }
  }
}
