import EventLoops

extension ObjectStoreConfiguration {
  /// Checks the configuration and returns its driver. It sends no request and reads no file.
  /// - Parameter environment: the process's environment variables, for credentials.
  package func open(on group: any EventLoopGroup, environment: [String: String]) throws(ObjectStoreError)
    -> any ObjectStore
  {
    throw ObjectStoreError(.invalid, "no driver for \(location)")
  }
}
