/// Keeps links open that no namespace's replication asks for. Thread-safe.
package protocol LinkKeeper: Sendable {
  /// Replaces the regions of the previous call.
  func keepLinks(to regions: Set<String>)
}
