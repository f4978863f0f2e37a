/// The certificates that a file had before it was renewed or issued again, which may still be deployed. Everything blocks.
///
/// They are in `FILE.replaced`, in PEM and oldest first.
package struct CertificateHistory {
  private let file: String

  package init(of file: String) { self.file = file }

  private var path: String { file + ".replaced" }

  /// Nil if the file is missing or invalid.
  package var current: LibraryCertificate? { (try? LibraryCertificate.chain(in: file))?.first }

  /// Adds one, and drops those that have expired.
  package func keep(_ certificate: LibraryCertificate?) throws {
    guard let certificate, certificate.holds(forHours: 0) else { return }
    let earlier: [LibraryCertificate] = try replaced().filter { $0.holds(forHours: 0) }
    guard !earlier.contains(where: { $0.fingerprint == certificate.fingerprint }) else { return }
    try PrivateFile.write((earlier + [certificate]).map { try $0.pem() }.joined(), to: path, mode: 0o644)
  }

  /// The unexpired ones with the same name that the file had before this one; none if it never had this one.
  func predecessors(of certificate: LibraryCertificate) throws -> [LibraryCertificate] {
    var all: [LibraryCertificate] = try replaced()
    if let current { all.append(current) }
    let end: Int = all.firstIndex { $0.fingerprint == certificate.fingerprint } ?? 0
    return all[..<end].filter { $0.holds(forHours: 0) && $0.subject.commonName == certificate.subject.commonName }
  }

  private func replaced() throws -> [LibraryCertificate] {
    try PrivateFile.exists(path) ? LibraryCertificate.chain(in: path) : []
  }
}
