import Bytes

/// The stored state of one run. Its size is bounded.
struct ActionRecord: Codable, Equatable, Sendable {
  enum State: String, Codable, Sendable { case running, succeeded, failed }

  /// The answer to `GET /meridian/v1/console/actions`.
  struct Status: Codable, Equatable, Sendable {
    let summary: String
    let command: String
    var state: State = .running
    var progress: [String] = []
    var result: String?
  }

  static let mostLines: Int = 100
  private static let longestLine: Int = 600

  private(set) var status: Status
  private let role: String?
  private let broker: String
  private let recovery: String

  init(_ action: ConsoleAction, by role: Name?, on broker: String) {
    status = Status(summary: action.summary, command: action.command)
    (self.role, self.broker, recovery) = (role?.text, broker, action.recovery)
  }

  func wasStarted(by caller: Name?) -> Bool { caller != nil && role.map(Name.init) == caller }

  mutating func note(_ lines: [String]) {
    status.progress = (status.progress + lines.map(Self.shortened)).suffix(Self.mostLines)
  }

  mutating func finish(_ outcome: ActionPlan.Outcome) {
    switch outcome {
    case .succeeded(let lines): (status.state, status.result) = (.succeeded, Self.text(lines))
    case .failed(let lines): (status.state, status.result) = (.failed, Self.text(lines))
    }
  }

  /// The run's lease has ended.
  mutating func abandon() {
    guard status.state == .running else { return }
    status.state = .failed
    status.result =
      "The outcome is unknown: broker \(broker) stopped or lost its metadata store while it ran this action.\n\(recovery)"
  }

  /// Omits the middle of a long text, because the verdict comes last.
  static func text(_ lines: [String]) -> String {
    var kept: [String] = lines
    if lines.count > mostLines {
      kept[(mostLines / 2)..<(lines.count - mostLines / 2)] = ["(\(lines.count - mostLines) lines omitted)"]
    }
    return kept.map(shortened).joined(separator: "\n")
  }

  /// Escaped, so that a name cannot forge a line.
  private static func shortened(_ line: String) -> String {
    let text: String = line.printable
    return text.utf8.count <= longestLine ? text : String(decoding: text.utf8.prefix(longestLine), as: UTF8.self) + "…"
  }
}
