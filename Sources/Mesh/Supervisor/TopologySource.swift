import DataDirectories
import FoundationEssentials
import Inputs

/// The text from which a local mesh starts, and the file that it came from.
package struct TopologySource: Sendable {
  /// The mesh of `topologies/two-region.yaml`, so that the binary alone can start one.
  static let example: String = """
    # Two regions that replicate one namespace both ways. After editing, run `meridian mesh down` and `meridian mesh up`.
    regions:
      us: { pulsar: 16650, pulsarTls: 16651, admin: 18080 }
      eu: { pulsar: 26650, pulsarTls: 26651, admin: 28080 }

    # Broker settings of all regions. A region can have its own `settings`.
    # settings: { transactionCoordinatorEnabled: true }

    links:
      - { between: [us, eu], rtt: 75ms, jitter: 2ms, bandwidth: 1gbit }

    tenants:
      demo: { regions: [us, eu] }

    # Without a retention, an inactive topic is deleted after a minute.
    namespaces:
      demo/orders:
        regions: [us, eu]
        deduplication: true
        replicationStartAt: earliest
        retentionTime: 1d
        retentionSize: 1G

    """

  package let text: String
  package let file: String

  /// What the mesh in a directory was last started from; nil if there is none.
  package static func last(in directory: MeshDirectory) throws -> TopologySource? {
    try MeshStateFile(directory: directory).load().map { TopologySource(text: $0.topologyText, file: $0.topologyFile) }
  }

  static func read(_ file: String) throws -> TopologySource {
    TopologySource(text: try TextFile.read(file), file: file)
  }

  /// For `mesh up` without a file: the directory's own mesh, or else the example, as a file that can be edited.
  static func standard(in directory: MeshDirectory, progress: (String) -> Void) throws -> TopologySource {
    let file: String = directory.topologyFile
    // Its path may be relative to another working directory, so the file is not read again.
    if let last = try last(in: directory), last.file != file {
      progress("using the topology that was last started from \(last.file); to apply changes, specify that file")
      return last
    }
    if !FileManager.default.fileExists(atPath: file) {
      try DataDirectory.create(directory.path)
      try Data(example.utf8).write(to: URL(fileURLWithPath: file), options: .atomic)
    }
    progress("using the topology in \(file)")
    return try read(file)
  }
}
