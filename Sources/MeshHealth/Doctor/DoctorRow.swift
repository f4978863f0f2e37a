/// The result of one check of `meridian doctor`.
package struct DoctorRow: Encodable, Sendable, Equatable {
  package enum Status: String, Encodable, Sendable {
    case ok
    /// Worth knowing, but possibly intended.
    case notice
    case fail
  }

  /// The region, or the region and broker, that was checked.
  package var of: String
  package var check: String
  package var found: String
  package var status: Status = .ok
  /// How to correct a fault. Only faults have it, because scripts test for this field.
  package var advice: String?
  /// What can be done about a notice.
  package var hint: String?

  /// A passed check or, with `isWell` false, a fault.
  init(of: String, check: String, found: String, isWell: Bool, advice: String) {
    (self.of, self.check, self.found) = (of, check, found)
    if !isWell { (status, self.advice) = (.fail, advice) }
  }

  init(of: String, check: String, notice: String, hint: String) {
    (self.of, self.check, found, status, self.hint) = (of, check, notice, .notice, hint)
  }

  /// Runs a check. A check that cannot be made counts as failed.
  init(of: String, check: String, advice: String, _ run: () async throws -> (isWell: Bool, found: String)) async {
    let result: (isWell: Bool, found: String)
    do { result = try await run() } catch { result = (false, "\(error)") }
    self.init(of: of, check: check, found: result.found, isWell: result.isWell, advice: advice)
  }
}
