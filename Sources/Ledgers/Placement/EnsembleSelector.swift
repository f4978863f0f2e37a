import EventLoops
/// Picks bookies for ensembles from those that are registered, by the placement policy and the ledger's affinity.
struct EnsembleSelector: Sendable {
  let directory: BookieDirectory
  let placement: any PlacementPolicy

  /// Bookies for a new ledger: as many as it should have or, where there are not so many that work, fewer, but no fewer than
  /// `smallest`.
  func newEnsemble(_ options: LedgerOptions, smallest: Int) async throws(LedgerError) -> [String] {
    if let ensemble = fullEnsemble(options) { return ensemble }
    // The watch may not have told us yet of a bookie that has just started.
    try await directory.refresh()
    if let ensemble = fullEnsemble(options) { return ensemble }
    let sizes = stride(from: options.ensembleSize, through: smallest, by: -1)
    // A bookie that failed of late is taken only where there are too few others.
    for failing in [directory.failing, []] {
      for size in sizes {
        if let ensemble = attempt(options, size, without: failing) { return ensemble }
      }
    }
    throw shortage(options, needed: smallest)
  }

  /// As many bookies as the ledger should have, none of which failed of late; nil if there are too few.
  func fullEnsemble(_ options: LedgerOptions) -> [String]? {
    attempt(options, options.ensembleSize, without: directory.failing)
  }

  private func shortage(_ options: LedgerOptions, needed: Int) -> LedgerError {
    let registered = directory.registered.values
    let writable = directory.available
    let allowed = candidates(options.affinity, needed: options.ensembleSize)
    var reasons: [String] = []
    let readOnly = registered.filter(\.isReadOnly).sorted { $0.id < $1.id }
    if !readOnly.isEmpty {
      // One cause is mostly that of all.
      let cause = readOnly.lazy.compactMap { bookie in bookie.problem.map { ": \(bookie.id) reports that \($0)" } }
        .first
      reasons.append("\(readOnly.count) read-only\(cause ?? "")")
    }
    let draining = registered.count { $0.isDraining && !$0.isReadOnly }
    if draining > 0 { reasons.append("\(draining) being decommissioned") }
    if let affinity = options.affinity, allowed.count < writable.count {
      let groups = (affinity.primary + affinity.secondary).joined(separator: ", ")
      reasons.append("\(writable.count - allowed.count) outside the affinity groups \(groups)")
      reasons.append("which `meridian ledgers set-rack --group` adds bookies to")
    }
    if allowed.count >= needed {
      reasons.append("the remaining bookies span too few racks or regions for the placement policy")
    }
    return .notEnoughBookies(needed: needed, available: allowed.count, reason: reasons.joined(separator: ", "))
  }

  /// Other bookies for the places of `change`, as far as there are any.
  func replacements(
    for change: LedgerWriter.EnsembleChange, of metadata: LedgerMetadata
  ) -> (ensemble: [String], slots: [Int]) {
    let suspects = directory.suspects
    // A vacant place whose bookie was away and is back may have it again.
    let returning = Set(change.vacant.map { change.ensemble[$0] }.filter { !suspects.contains($0) })
    return replacements(
      for: change.slots, in: change.ensemble, of: metadata, returning: returning, suspects: suspects)
  }

  /// Other bookies for the places `slots` of `ensemble`, as far as there are any. Those in `returning` may
  /// have their places again.
  /// - Parameter isOptional: the bookies in `slots` work, so they count for the primary affinity group.
  func replacements(
    for slots: [Int], in start: [String], of metadata: LedgerMetadata, returning: Set<String> = [],
    suspects: Set<String>? = nil, isOptional: Bool = false
  ) -> (ensemble: [String], slots: [Int]) {
    var generator = Chance()
    let suspects = suspects ?? directory.suspects
    var candidates = candidates(
      BookieAffinity(customMetadata: metadata.customMetadata),
      needed: metadata.ensembleSize + (isOptional ? 0 : slots.count))
    // The policy must know the racks of the members that stay, even if they are read-only. They are excluded below.
    let registered = directory.registered
    candidates += start.indices.filter { !slots.contains($0) }.compactMap { registered[start[$0]] }
    var ensemble = start
    var replaced: [Int] = []
    for slot in slots where start.indices.contains(slot) {
      // A bookie that is back may have its own place only: in another one it could end up twice in the ensemble.
      var excluded = Set(start).union(ensemble)
      if returning.contains(start[slot]) { excluded.remove(start[slot]) }
      guard
        let bookie = placement.replacement(
          for: slot, in: ensemble, writeQuorum: metadata.writeQuorumSize, candidates: candidates, excluded: excluded,
          avoiding: suspects, using: &generator)
      else { continue }
      ensemble[slot] = bookie
      replaced.append(slot)
    }
    return (ensemble, replaced)
  }

  /// The number of write sets whose replicas share a failure domain, although the region has others.
  func violations(in ensemble: [String], of metadata: LedgerMetadata) -> Int {
    let (quorum, registered): (Int, [String: BookieInfo]) = (metadata.writeQuorumSize, directory.registered)
    guard placement.adherence(of: ensemble, writeQuorum: quorum, bookies: registered) == .violated else { return 0 }
    return ensemble.indices.count { first in
      let writeSet: [String] = (0..<quorum).map { ensemble[(first + $0) % ensemble.count] }
      return placement.adherence(of: writeSet, writeQuorum: quorum, bookies: registered) == .violated
    }
  }

  /// A place in which another bookie, other than `suspects`, would reduce the violations.
  func misplacedSlot(in ensemble: [String], of metadata: LedgerMetadata, suspects: Set<String> = []) -> Int? {
    let now: Int = violations(in: ensemble, of: metadata)
    guard now > 0 else { return nil }
    return ensemble.indices.first { slot in
      let other: [String] = replacements(for: [slot], in: ensemble, of: metadata, suspects: suspects, isOptional: true)
        .ensemble
      return !suspects.contains(other[slot]) && violations(in: other, of: metadata) < now
    }
  }

  private func candidates(_ affinity: BookieAffinity?, needed: Int) -> [BookieInfo] {
    let available = directory.available
    return affinity?.candidates(among: available, needed: needed) ?? available
  }

  private func attempt(_ options: LedgerOptions, _ size: Int, without excluded: Set<String>) -> [String]? {
    var generator = Chance()
    let usable = directory.available.filter { !excluded.contains($0.id) }
    return placement.newEnsemble(
      size: size, writeQuorum: options.writeQuorumSize,
      candidates: options.affinity?.candidates(among: usable, needed: size) ?? usable, avoiding: directory.suspects,
      using: &generator)
  }
}
