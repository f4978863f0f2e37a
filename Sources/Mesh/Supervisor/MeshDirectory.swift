/// Where a local mesh keeps its files, below the directory given by `--data`.
public struct MeshDirectory: Sendable {
  /// The directory itself.
  public let path: String

  /// The directory at a path; nothing is created.
  public init(path: String) {
    self.path = path
  }

  /// What runs, and on which ports.
  public var stateFile: String { path + "/mesh.json" }
  /// The topology that `mesh up` writes and uses if it is given none.
  var topologyFile: String { path + "/topology.yaml" }
  /// What `meridian lag` and the other commands read to find the regions.
  public var contextFile: String { path + "/context.json" }
  /// Socket on which the supervisor takes orders.
  public var controlSocket: String { path + "/mesh.sock" }
  /// Log of the supervisor.
  public var supervisorLog: String { path + "/mesh.log" }
  /// Certificate authority of the mesh.
  public var certificates: String { path + "/certs" }
  /// Token of the superuser, in a mesh with authentication.
  public var adminToken: String { certificates + "/admin.token" }
  /// The key that signs tokens.
  var signingKey: String { certificates + "/tokens.private" }
  /// The key that verifies them.
  var verifyingKey: String { certificates + "/tokens.public" }

  /// Directory of a region's data.
  public func region(_ name: String) -> String { path + "/regions/" + name }
  /// Log of a region.
  public func regionLog(_ name: String) -> String { region(name) + "/meridian.log" }
  /// Configuration file of a region's process.
  public func regionConfiguration(_ name: String) -> String { region(name) + "/\(RegionPart.Role(of: name)).json" }

  /// What the supervisor is started with; its process is known by that too.
  var supervisorArguments: [String] { ["mesh", "supervise", "--data", path] }
  /// What a region is started with.
  func regionArguments(_ name: String) -> [String] {
    let file = regionConfiguration(name)
    return switch RegionPart.Role(of: name) {
    case .standalone: ["standalone", "--config", file]
    case .witness: ["witness", "--config", file]
    case .broker: ["broker", "--config", file]
    case .bookie: ["bookie", "run", "--config", file]
    case .etcd: ["--config-file", file]
    }
  }

  /// Certificate chain of a region.
  public func certificate(_ name: String) -> String { certificates + "/\(name).crt" }
  /// Private key of a region.
  public func privateKey(_ name: String) -> String { certificates + "/\(name).key" }
}
