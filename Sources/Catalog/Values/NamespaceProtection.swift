/// Keeps a namespace's data from being deleted in one region, and delays trimming.
public struct NamespaceProtection: Codable, Hashable, Sendable {
  /// How long data stays after it became trimmable.
  public var keepSeconds: Int64

  /// A protection that delays trimming by this time.
  public init(keepSeconds: Int64) { self.keepSeconds = keepSeconds }

  /// Clamped, because a stored number is not checked again.
  package var keepMs: Int64 { Int64(Int32(clamping: max(1, keepSeconds))) * 1000 }
}

extension NamespaceProtection: SelfChecking {
  package func check() throws(PolicyError) {
    guard !(1...Int64(Int32.max)).contains(keepSeconds) else { return }
    throw PolicyError(
      .preconditionFailed, "Invalid protection time of \(keepSeconds) seconds: expected 1 to \(Int32.max)")
  }
}
