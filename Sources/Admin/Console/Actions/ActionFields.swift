import Bytes
import Catalog
import Inputs
import JSONCoding

/// Reads the body of an action. It is strict, because an ignored field could widen what the action applies to.
struct ActionFields {
  private static let longestText: Int = 1024
  private static let mostRegions: Int = 64

  /// The fields that have not been read yet.
  private var unread: [String: JSONValue]

  /// - Parameter region: the default source of a pause.
  static func action(_ body: [String: JSONValue], in region: String) throws -> ConsoleAction {
    let blanks: [JSONValue] = [.null, .bool(false), .string(""), .array([])]
    var fields: ActionFields = ActionFields(unread: body.filter { !blanks.contains($0.value) })
    let name: String = try required(fields.text("action"), "action")
    let action: ConsoleAction = try fields.action(name, in: region)
    if let extra = fields.unread.keys.min() { throw invalid("The action \(name) has no field \(extra.shown)") }
    return action
  }

  private mutating func action(_ name: String, in local: String) throws -> ConsoleAction {
    switch name {
    case "enable":
      let (names, from): ([String], String?) = (try regions(), try region("from"))
      if let from, !names.contains(from) { throw Self.invalid("Invalid from \(from.shown): expected one of regions") }
      return try .enable(
        .init(
          namespace: namespace(), regions: names, from: from, retention: text("retention"),
          subscriptions: flag("subscriptions")))
    case "pause":
      return try .pause(pauseScope(), from: region("from") ?? local, reason: text("reason"), isForced: flag("force"))
    case "resume": return try .resume(pauseScope(), from: region("from") ?? local)
    case "verify":
      let scope: ReplicationPause.Scope = try scope(to: nil)
      guard scope.topic?.isPersistent != false else { throw Self.invalid("A non-persistent topic stores no messages") }
      return try .verify(Self.required(scope.namespace, "namespace"), scope.topic)
    case "failover":
      let move: ConsoleAction.Failover = try .init(
        namespace: namespace(), to: Self.required(region("to"), "to"), isForced: flag("force"), holds: flag("hold"),
        ignoresProblems: flag("ignoreProblems"))
      guard move.isForced || !move.holds else { throw Self.invalid("The field hold needs force") }
      return .failover(move)
    case "cancel": return try .cancel(namespace())
    case "release": return try .release(namespace())
    default:
      throw Self.invalid(
        "Unknown action \(name.shown): expected enable, pause, resume, verify, failover, cancel or release")
    }
  }

  private mutating func pauseScope() throws -> ReplicationPause.Scope {
    let scope: ReplicationPause.Scope = try scope(to: region("to"))
    guard scope != .init() else { throw Self.invalid("Specify a namespace, a topic or a destination region") }
    return scope
  }

  private mutating func scope(to: String?) throws -> ReplicationPause.Scope {
    let namespace: NamespaceName? = try text("namespace").map { try NamespaceName($0) }
    let topic: TopicName? = try text("topic").map { try TopicName($0) }
    if let namespace, let topic, topic.namespace != namespace {
      throw Self.invalid("Topic \(topic) is not in namespace \(namespace): specify the topic's full name")
    }
    return ReplicationPause.Scope(namespace: namespace, topic: topic, to: to)
  }

  private mutating func namespace() throws -> NamespaceName {
    try NamespaceName(Self.required(text("namespace"), "namespace"))
  }

  private mutating func regions() throws -> [String] {
    if case .array(let items) = unread.removeValue(forKey: "regions"), (2...Self.mostRegions).contains(items.count) {
      let names: [String] = try items.map { try Self.region(Self.text($0, "regions")) }
      if Set(names).count == names.count { return names }
    }
    throw Self.invalid("Invalid field regions: expected an array of 2 to \(Self.mostRegions) different regions")
  }

  private mutating func region(_ key: String) throws -> String? { try text(key).map(Self.region) }

  private mutating func text(_ key: String) throws -> String? {
    try unread.removeValue(forKey: key).map { try Self.text($0, key) }
  }

  private mutating func flag(_ key: String) throws -> Bool {
    guard let value = unread.removeValue(forKey: key) else { return false }
    guard value == .bool(true) else { throw Self.invalid("Invalid field \(key): expected true or false") }
    return true
  }

  private static func text(_ value: JSONValue, _ key: String) throws -> String {
    guard case .string(let text) = value, text.utf8.count <= longestText, !text.utf8.contains(0) else {
      throw invalid("Invalid field \(key): expected a string of at most \(longestText) bytes, without NUL")
    }
    return text
  }

  private static func region(_ name: String) throws -> String {
    guard NamespaceName.isValidPart(name) else {
      throw invalid("Invalid region \(name.shown): expected a cluster name")
    }
    return name
  }

  private static func required<Value>(_ value: Value?, _ key: String) throws -> Value {
    guard let value else { throw invalid("Missing field \(key)") }
    return value
  }

  private static func invalid(_ reason: String) -> PolicyError { PolicyError(.badRequest, reason) }
}
