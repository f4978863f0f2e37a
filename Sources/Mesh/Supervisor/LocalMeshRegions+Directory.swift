import AdminClient
import FoundationEssentials
import MeshOperations
import Transport

extension LocalMeshRegions {
  /// Reads the mesh in a directory; nil if there is none. Blocks.
  package init?(in directory: MeshDirectory) throws {
    guard let bytes = FileManager.default.contents(atPath: directory.contextFile) else { return nil }
    guard let context = try? JSONDecoder().decode(MeshContext.self, from: bytes) else {
      throw MeshError("\(directory.contextFile) is damaged; run `meridian mesh up` again, or pass --admin-url")
    }
    let identity: AdminIdentity = directory.operatorIdentity
    func endpoint(_ region: MeshContext.Region) -> RegionEndpoint {
      RegionEndpoint(name: region.name, adminURL: region.adminUrl, serviceURL: region.pulsarUrl, identity: identity)
    }
    let state = try? MeshStateFile(directory: directory).load()
    self.init(
      regions: context.regions.map(endpoint),
      isRunning: state.map { $0.supervisor != nil || !$0.processes.isEmpty } ?? false,
      directURLs: context.regions.compactMap(\.directAdminUrl), witness: context.witness.map(endpoint))
  }
}

extension MeshDirectory {
  /// The superuser, trusting the mesh's CA. Blocks.
  var operatorIdentity: AdminIdentity {
    let authority: String = certificates + "/ca.crt"
    var tls: TLSConfiguration = TLSConfiguration()
    if FileManager.default.isReadableFile(atPath: authority) { tls.trustRootsFile = authority }
    return AdminIdentity(MeshTokens(in: self).identity.credential, tls: tls)
  }
}
