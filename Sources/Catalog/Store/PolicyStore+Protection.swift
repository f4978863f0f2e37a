import AdminAPI

extension PolicyStore {
  /// Reads the store, because another broker may have protected the namespace a moment ago.
  package func isProtected(_ namespace: NamespaceName) async throws -> Bool {
    try await read(.namespace(namespace), NamespacePolicies.self)?.protection != nil
  }

  /// - Parameter action: follows "Cannot".
  package func requireUnprotected(_ namespace: NamespaceName, to action: @autoclosure () -> String) async throws {
    if try await isProtected(namespace) { throw BrokerError.protected(namespace, in: [localCluster], action()) }
  }
}

extension BrokerError {
  /// - Parameter action: follows "Cannot".
  package static func protected(_ namespace: NamespaceName, in regions: [String], _ action: String) -> BrokerError {
    var error: BrokerError = BrokerError(
      .preconditionFailed,
      "Cannot \(action): namespace \(namespace) is protected in \(regions.joined(separator: ", ")). A superuser must "
        + "first run `meridian namespaces unprotect \(namespace)` there")
    error.specificCode = AdminErrorCode.namespaceProtected.rawValue
    return error
  }
}
