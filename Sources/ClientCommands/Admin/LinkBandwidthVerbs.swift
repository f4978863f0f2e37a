import Commands

/// The subcommands of `meridian clusters` for the bandwidth limit of a link.
enum LinkBandwidthVerbs {
  struct Get: AdminShow {
    static let configuration: CommandConfiguration = .verb(
      "get-replication-bandwidth", "Show the bandwidth limit of the link to a region.",
      example: "clusters get-replication-bandwidth eu")
    @OptionGroup var target: ClusterTarget
    @OptionGroup var tables: TableOptions = TableOptions(.fields)

    var call: AdminCall { .get("\(target.path)/replicationBandwidth") }
  }

  struct Set: AdminChange {
    static let configuration: CommandConfiguration = .verb(
      "set-replication-bandwidth", "Set the bandwidth limit of the link to a region.",
      example: "clusters set-replication-bandwidth eu --bandwidth 100mbit")
    @OptionGroup var target: ClusterTarget
    @OptionGroup var limit: ReplicationBandwidthOptions

    func call() throws -> AdminCall { .post("\(target.path)/replicationBandwidth", try limit.body) }
  }

  struct Remove: AdminChange {
    static let configuration: CommandConfiguration = .verb(
      "remove-replication-bandwidth", "Remove the bandwidth limit of the link to a region.",
      example: "clusters remove-replication-bandwidth eu")
    @OptionGroup var target: ClusterTarget

    func call() -> AdminCall { .delete("\(target.path)/replicationBandwidth") }
  }
}
