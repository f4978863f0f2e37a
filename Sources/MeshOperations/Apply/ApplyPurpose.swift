/// The command for which an ``ApplyOperation`` runs.
package enum ApplyPurpose: Sendable {
  /// `meridian mesh apply`, whose plan an operator confirms.
  case apply
  /// `meridian mesh up`, which connects the regions and waits for their links itself. Destinations, relays and tenants follow
  /// the file without pruning.
  case localMesh
  /// `docker/mesh.sh up`. Nobody confirms its plan, so it skips the changes that can discard stored messages.
  case containers
  /// `meridian mesh rebuild`, whose region is closed to clients.
  case rebuild
}
