import FoundationEssentials
import Topics

/// Prints the relay state that has changed since the last call. Reflection reads it without altering the run.
struct RelayTrace {
  /// Whether a replay prints the state four times per second, and not only after a failure.
  static let isContinuous: Bool = ProcessInfo.processInfo.environment["MERIDIAN_TRACE_RELAYS"] == "1"

  private var printed: Set<String> = []

  mutating func printChanges(in regions: [RegionLife]) {
    let lines = regions.flatMap { region in (region.topic.map(Self.lines) ?? []).map { "STATE \(region.name) \($0)" } }
    for line in lines where !printed.contains(line) { print(line) }
    printed = Set(lines)
  }

  private static func lines(of topic: Topic) -> [String] {
    let host = Mirror(reflecting: topic).descendant("replicators")
    let relay = field("relay.some", of: host)
    func rows(_ path: String, of root: Any?, _ names: String) -> [String] {
      Mirror(reflecting: field(path, of: root) ?? ()).children.map { row in
        "\(path) "
          + names.split(separator: " ").map { "\($0)=\(text(field($0, of: row.value)))" }.joined(separator: " ")
      }
    }
    return rows("table.grants", of: relay, "value") + rows("table.marks", of: relay, "value")
      + rows("lanes.all", of: relay, "route state.flow state.halt state.place state.end failure isDisputed")
      + rows("neighbors", of: relay, "region grantedEpoch problem isAsking")
      + rows("inbox.arbiters", of: relay, "key value") + rows("inbox.offers", of: relay, "key value")
      + rows("all", of: host, "filter.remote state.stage state.reason state.acknowledged state.lastStored following")
  }

  private static func field(_ path: some StringProtocol, of root: Any?) -> Any? {
    path.split(separator: ".").reduce(root) { value, name in
      value.flatMap { Mirror(reflecting: $0).descendant(String(name)) }
    }
  }

  /// Like a description, without the names of types.
  private static func text(_ value: Any?) -> String {
    guard let value else { return "?" }
    let mirror = Mirror(reflecting: value)
    if mirror.displayStyle == .optional { return mirror.children.first.map { text($0.value) } ?? "nil" }
    if mirror.children.isEmpty || mirror.displayStyle == .struct && value is any CustomStringConvertible {
      return "\(value)"
    }
    return "(" + mirror.children.map { ($0.label.map { "\($0)=" } ?? "") + text($0.value) }.joined(separator: " ") + ")"
  }
}
