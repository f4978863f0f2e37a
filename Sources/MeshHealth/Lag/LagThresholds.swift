import Transport

/// From when on a mesh is worth a warning, and from when on it is critical; all in seconds.
public struct LagThresholds: Sendable, Equatable {
  /// A link that is so far behind is worth a warning.
  public var warning: Double
  /// A link that is so far behind is critical.
  public var critical: Double
  /// A link that has been down or blocked for so long is worth a warning, also if nothing waits for it.
  public var stoppedWarning: Double
  /// A link that has been down or blocked for so long is critical.
  public var stoppedCritical: Double
  /// A certificate that expires in so many seconds is worth a warning; one that has expired is critical.
  public var certificateWarning: Double
  /// Whether a destination that keeps nothing is worth a warning.
  public var isStrict: Bool = false

  /// The defaults of `meridian lag`.
  /// - Parameter stoppedCritical: nil is the same as `critical`.
  public init(
    warning: Double = 5, critical: Double = 30, stoppedWarning: Double = 0, stoppedCritical: Double? = nil,
    certificateWarning: Double = Double(CertificateEnd.warningDays) * 86_400
  ) {
    self.warning = warning
    self.critical = critical
    self.stoppedWarning = stoppedWarning
    self.stoppedCritical = stoppedCritical ?? critical
    self.certificateWarning = certificateWarning
  }

  /// What a lag of so many seconds is.
  func judge(behind seconds: Double) -> MeshLag.Verdict {
    seconds >= critical ? .critical : seconds >= warning ? .warning : .ok
  }

  func judge(_ certificate: CertificateEnd, nowMs: Int64) -> MeshLag.Verdict {
    if certificate.isNotYetValid(nowMs: nowMs) { return .critical }
    let seconds = (Double(certificate.expiresAtMs) - Double(nowMs)) / 1000
    return seconds <= 0 ? .critical : seconds < certificateWarning ? .warning : .ok
  }

  /// What it is that a link has been down or blocked for so many seconds.
  func judge(stopped seconds: Double) -> MeshLag.Verdict {
    seconds >= stoppedCritical ? .critical : seconds >= stoppedWarning ? .warning : .ok
  }
}
