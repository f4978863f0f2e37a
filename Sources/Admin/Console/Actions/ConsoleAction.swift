import Access
import Catalog

/// An operation that a user of the console has asked for, with valid arguments.
package enum ConsoleAction: Equatable, Sendable {
  package struct Enable: Equatable, Sendable {
    package let namespace: NamespaceName
    package let regions: [String]
    package let from: String?
    package let retention: String?
    package let subscriptions: Bool
  }

  package struct Failover: Equatable, Sendable {
    package let namespace: NamespaceName
    package let to: String
    package let isForced: Bool
    package let holds: Bool
    package let ignoresProblems: Bool
  }

  case enable(Enable)
  case pause(ReplicationPause.Scope, from: String, reason: String?, isForced: Bool)
  case resume(ReplicationPause.Scope, from: String)
  case verify(NamespaceName, TopicName?)
  case failover(Failover)
  case cancel(NamespaceName)
  case release(NamespaceName)

  /// What the user needs in this region, even if the action changes only a region without authentication.
  var permission: Permission {
    if case .verify(let namespace, _) = self { Permission(.administer, namespace) } else { Permission(.operate) }
  }

  var summary: String {
    switch self {
    case .enable(let enable): "Replicate \(enable.namespace) between \(enable.regions.joined(separator: ", "))"
    case .pause(let scope, let from, _, _): "Pause replication \(scope) in \(from)"
    case .resume(let scope, let from): "Resume replication \(scope) in \(from)"
    case .verify(let namespace, let topic): "Verify \(topic?.description ?? namespace.description)"
    case .failover(let move): "\(move.isForced ? "Force a failover of" : "Fail over") \(move.namespace) to \(move.to)"
    case .cancel(let namespace): "Cancel the failover of \(namespace)"
    case .release(let namespace): "Make all regions of \(namespace) active"
    }
  }

  /// The equivalent command line, for contexts that are named after their regions.
  var command: String {
    func name(_ scope: ReplicationPause.Scope) -> String? { scope.topic?.description ?? scope.namespace?.description }
    return switch self {
    case .enable(let enable):
      Self.command(
        "replication enable", "\(enable.namespace)",
        ["regions": enable.regions.joined(separator: ","), "from": enable.from, "retention": enable.retention],
        ["subscriptions": enable.subscriptions])
    case .pause(let scope, let from, let reason, let isForced):
      Self.command(
        "replication pause", name(scope), ["to": scope.to, "reason": reason, "context": from], ["force": isForced])
    case .resume(let scope, let from):
      Self.command("replication resume", name(scope), ["to": scope.to, "context": from])
    case .verify(let namespace, let topic): Self.command("verify", topic?.description ?? namespace.description)
    case .failover(let move):
      Self.command(
        "failover run", "\(move.namespace)", ["to": move.to],
        ["force": move.isForced, "hold": move.holds, "ignore-problems": move.ignoresProblems])
    case .cancel(let namespace): Self.command("failover cancel", "\(namespace)")
    case .release(let namespace): Self.command("failover release", "\(namespace)")
    }
  }

  /// How to continue if the action is interrupted.
  var recovery: String {
    let again: String = "It is safe to start the action again, or to run: \(command)"
    guard case .failover(let move) = self else { return again }
    return "Clients wait while a failover is in progress. \(again)\n"
      + "To abandon the failover, run: \(Self.cancel(move.namespace).command)"
  }

  /// A command line whose words are quoted with `ShellWord`.
  static func command(
    _ verb: String, _ name: String?, _ options: KeyValuePairs<String, String?> = [:],
    _ flags: KeyValuePairs<String, Bool> = [:]
  ) -> String {
    func looksLikeOption(_ word: String) -> Bool { word.utf8.first == UInt8(ascii: "-") }
    var words: [String] = options.compactMap { option, value in
      value.map { "--\(option)\(looksLikeOption($0) ? "=" : " ")\(ShellWord.quoted($0))" }
    }
    words += flags.filter(\.value).map { "--\($0.key)" }
    if let name {
      words = looksLikeOption(name) ? words + ["--", ShellWord.quoted(name)] : [ShellWord.quoted(name)] + words
    }
    return (["meridian", verb] + words).joined(separator: " ")
  }
}
