import Catalog
import Commands
import Inputs
import Mesh
import Statistics

/// `meridian mesh describe`: prints a topology as lines of words, so that `docker/mesh.sh` needs no YAML parser.
struct MeshDescribeCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "describe", abstract: "Check a mesh file and print its contents for scripts.",
    discussion: """
      Prints one line per item. Lists are separated by commas, and - stands for a value that is not set.

        region NAME PULSAR_PORT TLS_PORT ADMIN_PORT
        witness NAME PULSAR_PORT TLS_PORT ADMIN_PORT
        settings NAME KEYS
        link REGION REGION
        tenant NAME REGIONS
        namespace NAME REGIONS SEND_TO DEDUPLICATION START_AT MINUTES MEGABYTES SYNC
        subscriptions NAMESPACE REPLICATED
        quorum NAMESPACE REGIONS MAX_LAG_MS
        relay NAMESPACE ENABLED
        backlog-limit NAMESPACE ACTION BYTES SECONDS
        auto-failover NAMESPACE ENABLED OBSERVE CONTINUE_ALONE ALLOW_LOSS FAIL_BACK

      The lines after "namespace" appear only for namespaces with these keys. A quorum or limit that is off has no values.

      Example: meridian mesh describe mesh.yaml
      """)

  @Argument(help: "Mesh file (YAML).") var topology: String

  func run() async throws {
    var rules: SettingsRules = .current
    // The files that the settings specify may exist only on the machine that runs the mesh.
    rules.validate = { _, _ in }
    let parsed: Topology = try TopologyFile.parse(try TextFile.read(topology), file: topology, rules: rules)
    for region in parsed.regions {
      print("region \(region.name) \(region.pulsarPort) \(region.pulsarTLSPort) \(region.adminPort)")
    }
    if let witness = parsed.witness {
      print("witness \(witness.name) \(witness.pulsarPort) \(witness.pulsarTLSPort) \(witness.adminPort)")
    }
    for member in parsed.members where !member.settings.isEmpty {
      print("settings \(member.name) \(Self.list(member.settings.keys.sorted()))")
    }
    for link in parsed.links { print("link \(link.ends.joined(separator: " "))") }
    for tenant in parsed.tenants { print("tenant \(tenant.name) \(Self.list(tenant.regions))") }
    for namespace in parsed.namespaces {
      let retention = namespace.retention.map { "\($0.retentionTimeInMinutes) \($0.retentionSizeInMB)" }
      let start: String? =
        namespace.replicationStartTimeMs.flatMap { ISO8601.string(ms: $0) } ?? namespace.replicationStartAt
      let words: [String] = [
        "namespace", namespace.name, Self.list(namespace.regions), Self.list(namespace.sendTo ?? namespace.regions),
        "\(namespace.deduplication)", start ?? "-", retention ?? "- -",
        "\(namespace.syncPolicies ?? false)",
      ]
      print(words.joined(separator: " "))
      if let isOn = namespace.replicateSubscriptions { print("subscriptions \(namespace.name) \(isOn)") }
      if let isOn = namespace.relay { print("relay \(namespace.name) \(isOn)") }
      if let auto = namespace.autoFailover {
        let flags: [Bool] = [auto.isEnabled, auto.observes, auto.continuesAlone, auto.allowsLoss, auto.failsBack]
        print("auto-failover \(namespace.name) \(flags.map(\.description).joined(separator: " "))")
      }
      switch namespace.replicationBacklogLimit {
      case .limited(let limit):
        let values: [String] = [limit.maxBytes, limit.maxAgeSeconds].map { $0?.description ?? "-" }
        print("backlog-limit \(namespace.name) \(limit.action.rawValue) \(values.joined(separator: " "))")
      case .off: print("backlog-limit \(namespace.name) - - -")
      case nil: break
      }
      switch namespace.replicationQuorum {
      case .required(let quorum): print("quorum \(namespace.name) \(quorum.regions) \(quorum.maxLagMs)")
      case .off: print("quorum \(namespace.name) - -")
      case nil: break
      }
    }
  }

  private static func list(_ names: [String]) -> String { names.isEmpty ? "-" : names.joined(separator: ",") }
}
