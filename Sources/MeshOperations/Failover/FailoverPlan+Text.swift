import Catalog
import Failover
import MeshHealth

extension FailoverPlan: OperationPlan {
  private static let numbered: [FailoverCoordinator.Event] = [
    .draining, .movingSubscriptions, .activating, .redirecting,
  ]

  package var steps: [String] { addressing.steps + Self.steps(events, to: to) }

  /// The steps as a run reports them.
  package var progressLines: [String] { addressLines + events.map(text) }

  /// Whether the run changes the shared address, and nothing else.
  package var changesOnlyAddress: Bool { addressing.action != nil && events.isEmpty }

  var addressLines: [String] { addressing.action.map { ["\(namespace): \($0)"] } ?? [] }

  /// The active region takes all steps too if that starts or ends the sharing of message IDs.
  private var events: [FailoverCoordinator.Event] {
    messageIDs.takesEpoch ? Self.numbered : Self.events(from: home, to: to)
  }

  package var clientLines: [String] {
    let urls = address.serviceURLs.joined(separator: " or ")
    let routes: [String] =
      sharedAddress.map { ["Clients of the shared address \($0) stay there", "Other clients are sent to \(urls)"] }
      ?? ["Clients are sent to \(urls)"]
    return routes
      + (needsCredentials ? ["  They keep their credentials and trusted CAs, which must work in \(to) too."] : [])
  }

  /// The list of what was checked, and the list of what was not.
  package var checkLines: [[String]] {
    [
      ["Checked:"] + checked.map { "    \($0)" },
      ["Not checked:"] + unchecked.map { "    \($0.subject): \($0.reason ?? "")" },
    ].filter { $0.count > 1 }
  }

  /// Why `--hold` cannot be used.
  package var holdRefusal: String? {
    guard home.region == to, let late = home.takeover?.lateMessages, late != .hold else { return nil }
    return "--hold cannot be added after the failover: the messages \(late.fate)."
  }

  package var lines: [String] {
    var lines: [String] = ["Failover of \(namespace) to \(to)", "Now: \(home.statusText)"]
    lines += unreachable.map { "Unreachable: \($0): \($1)" }.sorted()
    lines += atRisk.flatMap { $0.lines("At risk in") }
    lines += clientLines + messageIDs.planLines + checkLines.joined()
    if let refusal { lines.append("Problem: \(refusal)") }
    lines += findings.flatMap(\.lines)
    return lines + (refusal == nil && !hasWarnings ? ["No problems found. This covers only what was checked."] : [])
  }

  package static func steps(from home: NamespaceHome, to target: String) -> [String] {
    steps(events(from: home, to: target), to: target)
  }

  private static func steps(_ events: [FailoverCoordinator.Event], to target: String) -> [String] {
    events.map { event in
      let text: String = action(of: event, to: target)
      return text.prefix(1).uppercased() + text.dropFirst()
    }
  }

  func text(of event: FailoverCoordinator.Event) -> String {
    let step: String = Self.numbered.firstIndex(of: event).map { "step \($0 + 1) of \(Self.numbered.count): " } ?? ""
    return "\(namespace): \(step)\(Self.action(of: event, to: to))"
  }

  private static func events(from home: NamespaceHome, to target: String) -> [FailoverCoordinator.Event] {
    home.region != target ? numbered : home.transition == nil ? [] : [.cancelling]
  }

  private static func action(of event: FailoverCoordinator.Event, to target: String) -> String {
    switch event {
    case .draining: "fence producers and drain the replication backlog"
    case .collecting: "collect the lost regions' messages from the other survivors"
    case .movingSubscriptions: "close consumers and move subscriptions"
    case .activating: "activate \(target)"
    case .redirecting: "send clients to \(target)"
    case .cancelling: "cancel the failover in progress"
    case .waiting(let region, let reason): "waiting for \(region): \(reason)"
    }
  }
}
