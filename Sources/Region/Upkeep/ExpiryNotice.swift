import Transport

/// Decides when it is said that a certificate ends soon: at once, then once a day.
struct ExpiryNotice {
  private static let dayMs: Int64 = 86_400_000
  private static let aheadMs = CertificateEnd.warningDays * dayMs

  private var saidAtMs: [CertificateEnd: Int64] = [:]

  /// - Returns: a sentence for each certificate that is to be named now.
  mutating func due(_ ends: [CertificateEnd], nowMs: Int64) -> [String] {
    saidAtMs = saidAtMs.filter { ends.contains($0.key) }
    let due = Set(ends).filter { end in
      end.expiresAtMs - nowMs < Self.aheadMs && saidAtMs[end].map { nowMs - $0 >= Self.dayMs } ?? true
    }
    return due.sorted { $0.file < $1.file }.map { end in
      saidAtMs[end] = nowMs
      let left = end.expiresAtMs - nowMs
      let days = left / Self.dayMs
      let what = left <= 0 ? "has expired" : days == 1 ? "expires in 1 day" : "expires in \(days) days"
      return "the certificate in \(end.file) \(what); replace the file, which is reloaded within seconds"
    }
  }
}
