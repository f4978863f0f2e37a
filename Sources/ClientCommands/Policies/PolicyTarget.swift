import Catalog
import Commands

/// What policies are set on: a namespace or a topic.
protocol PolicyTarget: AdminTarget {
  /// What may be said besides when a policy is set or removed, and when it is shown.
  associatedtype Scope: PolicyScope
  associatedtype View: PolicyScope
  /// As the command line calls them.
  static var noun: String { get }
  static var example: String { get }
  /// What decides where it has no policy of its own.
  static var above: String { get }
  /// The name of a policy's verbs here, and the last part of its path.
  static func names(of policy: PolicyFacts) -> (verb: String?, path: String?)
}

/// Options that say which of several values of a policy is meant.
protocol PolicyScope: ParsableArguments {
  var query: [(String, String)] { get }
}

extension NamespaceTarget: PolicyTarget {
  struct Scope: PolicyScope {
    @Flag(
      help: """
        In a synced namespace (one whose policies are shared between regions), override the policy in this region \
        only.
        """) var local = false

    var query: [(String, String)] { local ? [("local", "true")] : [] }
  }

  struct View: PolicyScope {
    var query: [(String, String)] { [] }
  }

  static var noun: String { "namespaces" }
  static var example: String { "demo/orders" }
  static var above: String { "the broker's default" }

  static func names(of policy: PolicyFacts) -> (verb: String?, path: String?) {
    (policy.verb?.name, policy.namespace?.path)
  }
}

extension TopicTarget: PolicyTarget {
  struct GlobalFlag: PolicyScope {
    @Flag(name: .shortAndLong, help: "Use the global policy, which applies in every region that has no local policy.")
    var global = false

    var query: [(String, String)] { global ? [("isGlobal", "true")] : [] }
  }

  struct Scope: PolicyScope {
    @OptionGroup var global: GlobalFlag
    @OptionGroup var override: NamespaceTarget.Scope

    var query: [(String, String)] { global.query + override.query }

    func validate() throws {
      guard !global.global || !override.local else {
        throw ValidationError("specify either --global or --local, not both")
      }
    }
  }

  struct View: PolicyScope {
    @OptionGroup var scope: GlobalFlag
    @Flag(
      name: [.customLong("applied"), .customLong("ap", withSingleDash: true)],
      help: "Show the effective value, including one inherited from the namespace or the broker.")
    var applied = false

    var query: [(String, String)] { scope.query + (applied ? [("applied", "true")] : []) }
  }

  static var noun: String { "topics" }
  static var example: String { "demo/orders/created" }
  static var above: String { "the namespace's value" }

  static func names(of policy: PolicyFacts) -> (verb: String?, path: String?) {
    (policy.verb?.topicName, policy.topic?.path)
  }
}
