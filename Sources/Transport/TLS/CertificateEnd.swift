/// When a certificate that this process shows to others stops being valid.
public struct CertificateEnd: Codable, Hashable, Sendable {
  /// With fewer days left, the log and `meridian lag` warn. Automatic renewal happens earlier.
  public static let warningDays: Int64 = 30
  /// With fewer days left, `meridian doctor` fails. The alert in `alerts.yml` has the same limit.
  package static let overdueDays: Int64 = 21

  /// The file that it is in.
  public var file: String
  /// When, in milliseconds since 1970; of a chain the first end.
  public var expiresAtMs: Int64
  /// When the whole chain becomes valid. Older releases do not report it.
  package var startsAtMs: Int64?

  /// The CA that a server's chain probably lacks. It is only logged locally.
  package var missingIssuer: String?

  private enum CodingKeys: CodingKey { case file, expiresAtMs, startsAtMs }

  package func isNotYetValid(nowMs: Int64) -> Bool { (startsAtMs ?? .min) > nowMs }

  /// An end.
  public init(file: String, expiresAtMs: Int64) {
    self.file = file
    self.expiresAtMs = expiresAtMs
  }

  /// The end of the certificates in a file (PEM); nil if there are none that can be read. Blocks.
  public init?(file: String) {
    guard let first = try? LibraryCertificate.chain(in: file).map(\.expiresAtMs).min() else { return nil }
    self.init(file: file, expiresAtMs: first)
  }
}
