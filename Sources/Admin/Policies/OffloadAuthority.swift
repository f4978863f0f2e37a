import Catalog
import MeshHealth

/// Keeps track of the places that a namespace may offload to.
package protocol OffloadAuthority: Sendable {
  /// The offload settings of the broker's configuration.
  var defaults: OffloadFields { get }
  /// Whether the target needs no superuser, or a superuser has chosen it for the namespace.
  func allows(_ target: OffloadPolicy.Target, in namespace: NamespaceName) async throws -> Bool
  /// Records that a superuser has chosen the target.
  func approve(_ target: OffloadPolicy.Target, in namespace: NamespaceName) async throws
  /// Replaces the remembered key of a place that the namespace has used. Throws if the store does not accept the new key.
  func rememberKey(of target: OffloadPolicy.Target, in namespace: NamespaceName) async throws
  /// Why the policy offloads nothing; nil if it is complete and allowed. The store itself is not asked.
  func problem(with policy: OffloadPolicy, in namespace: NamespaceName) async throws -> String?
  /// Tests each object store that the region uses or has used, within a few seconds.
  func checkStores() async throws -> [ObjectStoreCheck]
}
