import Commands
import EventLoops
import JSONCoding

/// Verbs that move a topic's ledgers to tiered storage.
enum OffloadVerbs {
  static let all: [any ParsableCommand.Type] = [Offload.self, Status.self]

  struct Offload: AdminVerb {
    static let configuration: CommandConfiguration = .verb(
      "offload", "Start to move a topic's closed ledgers to tiered storage.",
      example: "topics offload demo/orders/created --size-threshold 10M")
    @OptionGroup var target: TopicTarget
    @Option(name: .shortAndLong, help: "Maximum amount of the newest data to keep only on bookies, such as 10M or 5G.")
    var sizeThreshold: SizeArgument

    func run(_ session: AdminSession) async throws {
      let ledgers: [JSONValue] = try await session.send(.get("\(target.path)/internalStats"))["ledgers"].array
      var size: Int64 = 0
      for ledger in ledgers.reversed() {
        size += ledger["size"].integerValue ?? 0
        guard size > sizeThreshold.bytes, let id = ledger["ledgerId"].integerValue else { continue }
        try await session.send(
          .put("\(target.path)/offload", .object(["ledgerId": .integer(id + 1), "entryId": .integer(0)])))
        return try report("Offload triggered for the closed ledgers up to \(id)", through: .integer(id))
      }
      try report("Nothing to offload", through: .null)
    }

    private func report(_ text: String, through ledger: JSONValue) throws {
      if target.options.json { try JSONOutput.print(JSONValue.object(["lastLedgerId": ledger])) } else { print(text) }
    }
  }

  struct Status: AdminVerb {
    static let configuration: CommandConfiguration = .verb(
      "offload-status", "Show the status of a topic's latest offload. Fails if the offload failed.",
      example: "topics offload-status demo/orders/created --wait-complete")
    @OptionGroup var target: TopicTarget
    @Flag(name: .shortAndLong, help: "Wait until a running offload has finished.") var waitComplete: Bool = false

    func run(_ session: AdminSession) async throws {
      var answer: JSONValue = try await session.send(.get("\(target.path)/offload"))
      while waitComplete, answer["status"].text == "RUNNING" {
        ProgressLine.step("Offloading \(target.topic.name)")
        try await pause(for: TimeAmount.milliseconds(250))
        answer = try await session.send(.get("\(target.path)/offload"))
      }
      if target.options.json { try JSONOutput.print(answer) }
      let text: String
      switch answer["status"].text {
      case "ERROR": throw CommandFailure("offload failed: \(answer["lastError"].text)")
      case "RUNNING": text = "Offload is currently running"
      case "SUCCESS": text = "Offload was a success"
      case _ where waitComplete:
        throw CommandFailure(
          "no offload has run since the topic was loaded; check `topics stats-internal`, or run `topics offload` again")
      default: text = "Offload has not been run since the topic was loaded"
      }
      if !target.options.json { print(text) }
    }
  }
}
