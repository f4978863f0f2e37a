import JSONCoding
import Bytes
import Commands
import EventLoops

/// Verbs of `meridian ledgers` about where bookies are, and whether they stay.
enum BookieServiceVerbs {
  static let all: [any ParsableCommand.Type] = [Decommission.self, DrainVerb.self, Recommission.self, SetRack.self]

  /// A bookie of the region.
  struct Target: ParsableArguments {
    @OptionGroup var options: AdminOptions
    @Argument(help: "Bookie id.") var bookie: String

    var body: JSONValue { .object(["bookie_src": .string(bookie)]) }
  }

  struct Decommission: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "decommission",
      abstract: "Copy a bookie's ledgers to other bookies and permanently remove it from service.",
      discussion: """
        The bookie receives no new entries, and auto-recovery copies its ledgers to other bookies. Run the command \
        again to see the progress, or use --wait. When no ledger depends on the bookie, stop its process and run the \
        command once more to delete its cookie. Until then, `meridian ledgers recommission` returns the bookie to \
        service.

        Example: meridian ledgers decommission bookie-2 --wait --confirm bookie-2
        """)
    @OptionGroup var target: Target
    @OptionGroup var confirmation: Confirmation
    @Flag(help: "Wait until no ledger depends on the bookie.") var wait = false

    func run() async throws {
      try await target.options.withSession("Decommissioning", timeout: .seconds(300)) { session in
        let known = try await session.send(.get(LedgersCommand.path("bookie/list_all"))).array
        guard let bookie = known.first(where: { $0["bookieId"].text == target.bookie }) else {
          throw CommandFailure("bookie \(target.bookie) not found in the region at \(session.address)")
        }
        // One that is on its way out was confirmed before.
        if bookie["state"] != .string("draining") {
          try await confirmation.require(
            target.bookie,
            "Bookie \(target.bookie) will receive no new entries, and its ledgers will be copied to other bookies",
            in: session
          )
        }
        let call = AdminCall.put(LedgersCommand.path("autorecovery/decommission"), target.body)
        var status = try await session.send(call)
        var told = ""
        while wait, status["remainingLedgers"].integerValue ?? 0 > 0 {
          let waiting = try await session.send(.get(LedgersCommand.path("autorecovery/under_replicated")))
          progress(status, waiting["ledgers"].array.first { $0["problem"] != .null }, &told)
          try await pause(for: .seconds(1))
          status = try await session.send(call)
        }
        if target.options.json { return try JSONOutput.print(status) }
        print(sentence(status))
      }
    }

    private func sentence(_ status: JSONValue) -> String {
      if status["isDone"].isTrue { return "\(target.bookie) is decommissioned" }
      let left = status["remainingLedgers"].integerValue ?? 0
      if left > 0 {
        return "\(left) ledger\(left == 1 ? "" : "s") still need\(left == 1 ? "s" : "") \(target.bookie); `meridian "
          + "ledgers underreplicated` shows the pending repairs"
      }
      return
        "no ledger needs \(target.bookie) any more: stop its process, then run this command again to delete its cookie"
    }

    /// How many ledgers are left, and what keeps one of them: one line that changes on a terminal, else a line for each change.
    private func progress(_ status: JSONValue, _ stuck: JSONValue?, _ told: inout String) {
      let count: String = "\(target.bookie): \(status["remainingLedgers"].text) ledgers left"
      ProgressLine.update(count)
      // A problem gets a line of its own, because the progress line is cut to the terminal's width.
      let problem: String? = stuck.map { "ledger \($0["ledgerID"].text): \($0["problem"].text)" }
      let text: String = [ProgressLine.isAvailable ? nil : count, problem].compactMap { $0 }.joined(separator: "; ")
      guard !text.isEmpty, text != told else { return }
      told = text
      Output.note("\(text)\n")
    }
  }

  struct Recommission: AsyncParsableCommand {
    static let configuration = CommandConfiguration.verb(
      "recommission", "Cancel a bookie's decommissioning; ledgers already copied are not moved back.",
      example: "ledgers recommission bookie-2")
    @OptionGroup var target: Target

    func run() async throws {
      try await target.options.withSession { session in
        try await session.send(.put(LedgersCommand.path("autorecovery/recommission"), target.body))
      }
    }
  }

  struct SetRack: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "set-rack", abstract: "Set a bookie's failure domain (rack) and affinity group.",
      discussion: """
        This overrides the bookie's own networkLocation. With a rack-aware placement policy, the replicas of an entry \
        are kept on different racks. The auditor checks replica placement 30 seconds after the last change, and \
        replicas that share a rack are then moved.

        Example: meridian ledgers set-rack bookie-1 /zone-a/rack-3 --group fast
        Example: meridian ledgers set-rack bookie-1 --clear
        """)
    @OptionGroup var target: Target
    @Argument(help: "Failure domain, such as /zone-a/rack-3.") var rack: String?
    @Option(help: "Affinity group.") var group: String?
    @Flag(help: "Remove the bookie's rack and group assignment.") var clear = false

    func validate() throws {
      guard clear == (rack == nil && group == nil) else {
        throw ValidationError("Specify a rack, --group or both, or --clear alone")
      }
    }

    func run() async throws {
      var fields: NameMap<JSONValue> = ["bookie": .string(target.bookie)]
      if let rack { fields["rack"] = .string(rack) }
      if let group { fields["group"] = .string(group) }
      let body = JSONValue.object(fields)
      try await target.options.withSession { session in
        try await session.send(.put(LedgersCommand.path("bookie/rack"), body))
      }
    }
  }
}
