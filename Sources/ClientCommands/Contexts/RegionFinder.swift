import AdminClient
import EventLoops
import Mesh
import MeshOperations

/// Finds regions in this process's environment, the user's contexts and the local mesh.
enum RegionFinder {
  static let variables: RegionVariables = RegionVariables { Arguments.environment($0) }

  /// The user's context file; nil without a home directory.
  static var contextFile: ContextFile? {
    ContextFile(configHome: Arguments.environment("XDG_CONFIG_HOME"), home: Arguments.environment("HOME"))
  }

  /// What to check after HTTP 401.
  static var credentialsHint: String {
    guard let variable = variables.credentialVariable else {
      return "Store valid credentials for this address with `meridian context add`, or set MERIDIAN_TOKEN."
    }
    return "The credentials came from \(variable), which takes precedence over contexts. Correct or unset it."
  }

  private static let printedNotes: NIOLockedValueBox<Set<String>> = NIOLockedValueBox([])

  /// A stored context, or else a region of the local mesh in the default directory.
  static func region(named name: String) throws -> RegionEndpoint? { try resolver().member(named: name) }

  /// An explicit admin address, with the identity that applies to it. `name` never selects credentials for another address.
  static func region(name: String?, adminURL: String) throws -> RegionEndpoint {
    var region = try resolver().region(at: adminURL, .admin, preferring: name)
    region.name = name
    return region
  }

  /// - Parameter data: the value of `--data`, if given.
  static func resolver(data: String? = nil) -> RegionResolver {
    RegionResolver(
      variables: variables, data: data, contexts: { try contextFile?.load() ?? ContextSet() },
      mesh: {
        try LocalMeshRegions(in: MeshDirectory(path: PathArgument(data ?? RegionResolver.defaultData).absolute))
      },
      note: { text in
        // A command can resolve its region more than once.
        if printedNotes.withLockedValue({ $0.insert(text).inserted }) { Output.note("Note: \(text)\n") }
      })
  }
}
