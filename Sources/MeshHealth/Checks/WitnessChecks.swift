import Transport

/// Checks each witness itself. Whether the regions hear it is a check of automatic failover.
struct WitnessChecks {
  let answers: [String: Result<InspectionFacts.Witness, InspectionFacts.Failure>]
  let lag: MeshLag
  let thresholds: LagThresholds

  var findings: [Finding] {
    answers.sorted { $0.key < $1.key }.flatMap { name, answer -> [Finding] in
      let subject: Finding.Subject = .init(region: name)
      switch answer {
      case .failure(let failure):
        // This machine need not reach it.
        return [
          Finding(
            .witness, .notice, of: subject,
            "the storage and the certificate of the witness \(name) were not checked: \(failure)",
            remedy: failure.httpStatus.map { InspectionChecks.remedy($0) }
              ?? "It needs a context with the witness's admin URL, as `meridian context add` stores it.")
        ]
      case .success(let seen):
        let state: Finding = Finding(
          .witness, seen.health == "ok" ? .ok : .critical, of: subject,
          seen.health == "ok" ? "the witness is healthy" : "the witness \(name) is not healthy: \(seen.health)",
          remedy: "Check its disk, and then its health: `meridian health --context \(name)`.")
        let checks: RegionChecks = RegionChecks(lag: lag, thresholds: thresholds)
        return [state] + seen.certificates.map { checks.certificate($0, of: name, isCurrent: true) }
      }
    }
  }
}
