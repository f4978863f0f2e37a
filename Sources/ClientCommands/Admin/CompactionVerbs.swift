import Commands
import EventLoops
import JSONCoding

/// `meridian topics compact` and `compaction-status`.
enum CompactionVerbs {
  static let all: [any ParsableCommand.Type] = [Compact.self, Status.self]

  struct Compact: AdminChange {
    static let configuration: CommandConfiguration = .verb(
      "compact", "Start compacting a topic, keeping the latest message of each key.",
      example: "topics compact demo/orders/created")
    @OptionGroup var target: TopicTarget

    func call() -> AdminCall { .put("\(target.path)/compaction") }
  }

  struct Status: AdminVerb {
    static let configuration: CommandConfiguration = .verb(
      "compaction-status", "Show the status of a topic's compaction.",
      example: "topics compaction-status demo/orders/created --wait-complete")
    @OptionGroup var target: TopicTarget
    @Flag(name: [.customShort("w"), .customLong("wait-complete")], help: "Wait until the compaction has ended.")
    var waits: Bool = false

    func run(_ session: AdminSession) async throws {
      var answer: JSONValue = try await session.send(.get("\(target.path)/compaction"))
      while waits, answer["status"].text == "RUNNING" {
        ProgressLine.step("Compacting \(target.topic.name)")
        try await pause(for: Duration.milliseconds(250))
        answer = try await session.send(.get("\(target.path)/compaction"))
      }
      if target.options.json { try JSONOutput.print(answer) }
      let line: String
      switch answer["status"].text {
      case "ERROR": throw CommandFailure("compaction failed: \(answer["lastError"].text)")
      case "RUNNING": line = "Compaction is currently running"
      case "SUCCESS": line = "Compaction was a success"
      default: line = "Compaction has not been run"
      }
      if !target.options.json { Output.line(line) }
    }
  }
}
