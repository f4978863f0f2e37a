import AdminClient
import Catalog
import EventLoops
import Telemetry
import Transport

/// Creates and grows a partitioned topic in a Pulsar cluster. Pulsar's binary protocol can do neither.
struct PartitionMirror {
  struct Problem: Error, Sendable {
    enum Kind: Sendable {
      /// An operator has asked for the topic not to be created.
      case withheld
      /// The cluster may be starting or overloaded.
      case temporary
      case lasting
    }

    let kind: Kind
    let reason: String
  }

  let cluster: PulsarCluster
  let topic: TopicName
  let adminWorked: @Sendable () -> Void

  private var path: String { AdminClient.path(of: topic) + "/partitions" }

  /// Nil if the partitions are equal afterwards, or the topic is not replicated to the cluster.
  func run() async -> Problem? {
    guard let local = cluster.link.policies.cachedPartitions(of: topic), !topic.isSystemTopic,
      cluster.link.isReplicated(topic)
    else { return nil }
    do {
      try await mirror(local)
      return nil
    } catch let problem as Problem {
      return problem
    } catch {
      // Pulsar's server errors end with a Java stack trace.
      let summary: String = ErrorText.describe(error).split(whereSeparator: \.isWhitespace)
        .prefix(while: { $0 != "Stacktrace:" }).prefix(60).joined(separator: " ")
      let isDenied: Bool = [401, 403].contains((error as? AdminClientError)?.status)
      let remedy: String = isDenied ? "; make the link's role an admin of tenant \(topic.namespace.tenant) there" : ""
      return Problem(
        kind: isDenied || error is PulsarCluster.NoAdminURL ? .lasting : .temporary,
        reason: "failed to create the partitions of \(topic) in \(cluster.name): \(summary)\(remedy)")
    }
  }

  private func mirror(_ local: PartitionedTopicMetadata) async throws {
    let wanted: Int = local.remotePartitionLimit ?? local.partitions
    var count: Int
    if let present = try await remotePartitions() {
      count = present
    } else if wanted > 0, cluster.link.configuration.createsRemoteTopics {
      count = try await create(wanted)
    } else {
      let cause: String = wanted > 0 ? "createTopicToRemoteClusterForReplication=false" : "createLocalTopicOnly"
      throw Problem(
        kind: .withheld,
        reason: "\(topic) does not exist in \(cluster.name) (\(cause)): create it with --partitions \(local.partitions)"
      )
    }
    guard count > 0 else {
      throw Problem(
        kind: .lasting,
        reason: "\(topic) is not partitioned in \(cluster.name), so its consumers there miss the replicated messages")
    }
    if count < wanted {
      // `force` accepts partitions that already exist as non-partitioned topics.
      try await cluster.admin().post(path, query: ["updateLocalTopicOnly": "true", "force": "true"], wanted)
      adminWorked()
      count = wanted
    }
    guard count != local.partitions else { return }
    throw Problem(
      kind: count < local.partitions ? .withheld : .lasting,
      reason: "the partition count of \(topic) is \(local.partitions) in \(cluster.link.region) and \(count) in "
        + "\(cluster.name): run `topics update-partitioned-topic` to make them equal")
  }

  private func remotePartitions() async throws -> Int? {
    if try await cluster.reportsMissingTopics() { return try await cluster.partitions(of: topic) }
    do {
      let count: Int = try await cluster.admin().get(path, as: PartitionedTopicMetadata.self).partitions
      return count > 0 ? count : nil
    } catch let error as AdminClientError where error.status == 404 {
      return nil
    }
  }

  private func create(_ count: Int) async throws -> Int {
    do {
      try await cluster.admin().put(path, query: ["createLocalTopicOnly": "true"], count)
      adminWorked()
      return count
    } catch let error as AdminClientError where error.status == 409 {
      // Either another broker was faster, or partitions exist without their topic. Pulsar adopts those only by auto-creation.
      if let present = try await cluster.partitions(of: topic, allowsAutoCreation: true), present > 0 { return present }
      throw Problem(
        kind: .lasting,
        reason: "the partitions of \(topic) are separate topics in \(cluster.name), so its consumers there miss their "
          + "messages; see docs/guides/replicate-with-pulsar.md#repair-separate-partitions")
    }
  }
}
