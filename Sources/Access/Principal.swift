import Bytes
import Transport

/// Who asks, as far as the connection proves it.
public struct Principal: Hashable, Sendable, CustomStringConvertible {
  /// The name that was proven; nil for a stranger.
  public let role: Name?

  /// Whoever showed this certificate. One that no trusted authority has signed proves nothing.
  public init(certificate: TLSPeer?) {
    role = certificate.flatMap { $0.isVerified ? $0.commonName : nil }.map { Name($0) }
  }

  /// For refusals and logs.
  public var description: String { role.map { "Role \($0.text)" } ?? "An anonymous client" }
}
