import AdminClient

/// The regions of a local mesh, each with the superuser's token if the mesh has one.
package struct LocalMeshRegions: Sendable {
  /// In the order of the topology file.
  package let regions: [RegionEndpoint]
  /// Whether any process of the mesh is running. The files remain after `mesh down`.
  package let isRunning: Bool

  package init(regions: [RegionEndpoint], isRunning: Bool) {
    self.regions = regions
    self.isRunning = isRunning
  }
}
