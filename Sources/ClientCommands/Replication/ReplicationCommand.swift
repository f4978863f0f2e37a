import Catalog
import Commands
import Inputs

/// `meridian replication`: one namespace in many regions.
struct ReplicationCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "replication", abstract: "Replicate a namespace between regions, and keep its policies in sync.",
    discussion: "Example: meridian replication enable acme/orders --regions us,eu --retention 1d",
    subcommands: [
      ReplicationEnableCommand.self, ReplicationDisableCommand.self, ReplicationStatusCommand.self,
      ReplicationPauseCommand.self, ReplicationResumeCommand.self, ReplicationPausesCommand.self,
      ReplicationRefillCommand.self, ReplicationOpenCommand.self, ReplicationCostCommand.self, Override.self,
    ])

  struct Override: AdminChange {
    static let configuration = CommandConfiguration(
      commandName: "override",
      abstract:
        "Exclude one policy or permission from policy sync in this region, so that the region keeps its own value.",
      discussion: """
        The key keeps its current value in this region. Later changes to it in this region stay
        in this region, and changes from other regions are not applied. With --remove,
        the key gets the value of the other regions again.

        A key is a policy (retention, messageTTL, deduplication, ...), backlogQuota/TYPE,
        property/NAME or grant/ROLE. `meridian replication status` lists the overrides.

        Example: meridian replication override acme/orders grant/analytics --context eu
        """)
    @OptionGroup var target: NamespaceTarget
    @Argument(help: "Policy or permission to override in this region, such as retention or grant/analytics.") var key:
      String
    @Option(help: ArgumentHelp("Override the policy only on this topic of the namespace.", valueName: "name"))
    var topic: String?
    @Flag(help: "Remove this region's override, and use the value shared by the other regions again.") var remove =
      false

    func call() -> AdminCall {
      let fullName = topic.map { $0.contains("/") ? $0 : "\(target.namespace.name)/\($0)" }
      let query = [("key", Self.syncName(of: key, onTopic: topic != nil))] + (fullName.map { [("topic", $0)] } ?? [])
      let path = "/meridian/v1/\(target.path)/sync/overrides"
      return remove ? .delete(path, query: query) : .put(path, query: query)
    }

    /// Accepts the name in the policy's commands too, such as message-ttl.
    private static func syncName(of key: String, onTopic: Bool) -> String {
      let facts = PolicyTable.all.map(\.facts).first { (onTopic ? $0.verb?.topicName : $0.verb?.name) == key }
      return (onTopic ? facts?.topic : facts?.namespace)?.syncName ?? key
    }
  }
}
