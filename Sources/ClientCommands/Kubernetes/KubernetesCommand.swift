import Bytes
import Commands
import Inputs
import JSONCoding
import Transport

/// `meridian kubernetes`: what the Helm chart's jobs and init containers do.
struct KubernetesCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "kubernetes", abstract: "Run the steps of the Helm chart inside a pod.",
    discussion: """
      The chart runs these commands for you. They use the pod's service account, and do not read a kubeconfig file.

      Example: meridian kubernetes secrets --prefix us-meridian --region us
      """,
    subcommands: [
      KubernetesSecretsCommand.self, Pin.self, KubernetesBookiesCommand.self, KubernetesVolumesCommand.self,
      KubernetesRollCommand.self, KubernetesAwaitCommand.self, Rack.self,
    ])

  /// The ConfigMap with what is known about a region's volumes.
  struct State: ParsableArguments {
    @Option(help: ArgumentHelp("ConfigMap that records the region's state.", valueName: "name")) var configMap: String
    @OptionGroup var cluster: KubernetesAPI.Options

    func record() throws -> KubernetesRecord {
      let release: String = configMap.hasSuffix("-state") ? String(configMap.dropLast("-state".count)) : configMap
      return KubernetesRecord(api: try KubernetesAPI(cluster), kind: .configMap, name: configMap, release: release)
    }
  }

  struct Pin: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .verb(
      "pin", "Record values that must not change while the volumes exist, and fail if one has changed.",
      example: "kubernetes pin --config-map us-meridian-state region=us")

    @OptionGroup var state: State
    @Argument(help: "Values to record, as KEY=VALUE. A note after a semicolon is kept, but not compared.") var values:
      [String] = []

    func validate() throws {
      guard try !Arguments.pairs(values, "<values>").isEmpty else {
        throw ValidationError("specify at least one KEY=VALUE")
      }
    }

    func run() async throws {
      let record: KubernetesRecord = try state.record()
      let wanted: NameMap<JSONValue> = try Arguments.pairs(values, "<values>")
      try await record.update { stored in
        var problems: [String] = []
        for (key, value) in wanted.sorted(by: { $0.key < $1.key }) {
          let new: String = Self.withoutNote(value.text)
          if let old = stored[text: key].map(Self.withoutNote), old != new {
            problems.append("\(key) cannot change from \(old.shown) to \(new.shown)")
          }
          if stored[key] == nil || new != value.text { stored[text: key] = value.text }
        }
        guard problems.isEmpty else {
          throw CommandFailure(
            lines: problems + [
              "Restore the value. If you made this change by hand, remove the key from \(record.title). If the volumes "
                + "were deleted, delete the ConfigMap."
            ])
        }
      }
    }

    /// Release 0.3.0 compares the note too, so a note makes its chart refuse a rollback.
    private static func withoutNote(_ value: String) -> String { String(value.prefix { $0 != ";" }) }
  }

  struct Rack: AsyncParsableCommand {
    static let configuration: CommandConfiguration = .verb(
      "rack", "Copy a bookie's configuration file, and add a node's label as its networkLocation.",
      example: "kubernetes rack --node node-1 --config bookie.conf --output /tmp/bookie.conf")

    @Option(help: "Name of the node.") var node: String
    @Option(help: "Label of the node that names its failure domain.") var label: String = "topology.kubernetes.io/zone"
    @Option(help: "Configuration file to read, with key=value lines.") var config: PathArgument
    @Option(help: "Configuration file to write.") var output: PathArgument
    @OptionGroup var cluster: KubernetesAPI.Options

    func validate() throws {
      guard !node.isEmpty else { throw ValidationError("--node is empty") }
    }

    func run() async throws {
      let text: String = try TextFile.read(config.path)
      try PrivateFile.write(text + (try await addition(to: text)), to: output.path, mode: 0o640)
    }

    private func addition(to text: String) async throws -> String {
      if try PropertiesText.read(text).contains(where: { $0.key == "networkLocation" && !$0.value.isEmpty }) {
        print("\(config.path) sets networkLocation, so the node's label is not used")
        return ""
      }
      guard let found = try await KubernetesAPI(cluster).get("nodes/\(AdminSession.escape(node))") else {
        throw CommandFailure("node \(node.shown) not found")
      }
      guard case .string(let zone) = found["metadata"]["labels"][label], !zone.isEmpty else {
        print("node \(node) has no label \(label), so the bookie has no rack")
        return ""
      }
      print("the bookie's rack is /\(zone)")
      return "\nnetworkLocation=/\(zone)\n"
    }
  }
}
