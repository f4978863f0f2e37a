/// The latest status of every other region that a broker knows, and the region's contacts with them.
///
/// A pure state machine. Ages are measured with the local monotonic clock, so the clocks of two regions are never compared.
package struct ReportBook: Sendable {
  /// A moment on both local clocks.
  package struct Time: Sendable {
    package var monotonicMs: Int64
    package var wallMs: Int64

    package init(monotonicMs: Int64, wallMs: Int64) { (self.monotonicMs, self.wallMs) = (monotonicMs, wallMs) }
  }

  /// The contents of a book, for the other brokers of the region.
  package struct Contents: Codable, Sendable {
    package var statuses: [RelayedStatus]
    package var contacts: [SourceContact]
    package var acceptedLosses: [AcceptedLoss]
    /// The newest first; nil if there are none.
    package var acceptedGaps: [AcceptedGaps]?
  }

  /// What is stored in metadata about one region.
  package struct Record: Codable, Sendable {
    var status: RelayedStatus?
    var savedAtMs: Int64
    var contacts: [SourceContact]
  }

  private struct Entry {
    var status: RegionStatus
    var createdAtMs: Int64
    var via: String
  }

  package static let maximumRegions: Int = 64
  private static let contactsPerRegion: Int = 4
  private static let maximumAgeMs: Int64 = 1 << 45
  /// A live region's record is rewritten at this interval.
  private static let saveIntervalMs: Int64 = 10_000
  /// After this time without a report, the last one is saved at once.
  private static let silenceMs: Int64 = 2500
  /// A region that falls silent within this time after an operator removed it is forgotten.
  private static let removalMs: Int64 = 30_000

  private let region: String
  private var entries: [String: Entry] = [:]
  private var contactsByRegion: [String: [SourceContact]] = [:]
  private var accepted: [OriginID: AcceptedLoss] = [:]
  private var gaps: [String: AcceptedGaps] = [:]
  private var unsaved: Set<String> = []
  private var savedAtMs: [String: Int64] = [:]
  private var configured: (destinations: Set<String>, clusters: Set<String>) = ([], [])
  private var removedAtMs: [String: Int64] = [:]

  package init(region: String) { self.region = region }

  package var isEmpty: Bool { entries.isEmpty }

  package func contents(now: Time) -> Contents {
    Contents(
      statuses: entries.keys.sorted().compactMap { status(of: $0, now: now) },
      contacts: contactsByRegion.sorted { $0.key < $1.key }.flatMap(\.value),
      acceptedLosses: accepted.values.sorted { $0.origin < $1.origin },
      acceptedGaps: gaps.isEmpty ? nil : gaps.values.sorted { $0.isNewer(than: $1) })
  }

  /// Takes the reports that arrived over a link from `sender`, which is the `via` of each.
  package mutating func receive(_ reports: [RelayedStatus], from sender: OriginID, now: Time) {
    for report in reports {
      guard report.status.region == sender.region else {
        guard isWanted(report), merge(report, now: now), report.isFresh, report.status.usesRelays(to: region) else {
          continue
        }
        let previous: SourceContact? = contactsByRegion[report.status.region]?.first {
          $0.origin == report.status.origin
        }
        note(SourceContact(report.status, receiver: region, heardAtMs: now.wallMs, previous: previous))
        continue
      }
      guard report.status.origin == sender, merge(report, now: now) else { continue }
      let previous = contactsByRegion[sender.region]?.first { $0.origin == sender }
      note(SourceContact(report.status, receiver: region, heardAtMs: now.wallMs, previous: previous), isLatest: true)
    }
  }

  /// Takes what another broker of this region knows. That broker saves it.
  package mutating func adopt(_ contents: Contents, now: Time) {
    let unsaved = unsaved
    for report in contents.statuses where isWanted(report) { merge(report, now: now) }
    for contact in contents.contacts { note(contact) }
    for loss in contents.acceptedLosses { accept(loss) }
    for record in contents.acceptedGaps ?? [] { accept(record) }
    self.unsaved = unsaved
  }

  package mutating func accept(_ loss: AcceptedLoss) {
    if loss.throughMs >= accepted[loss.origin]?.throughMs ?? .min { accepted[loss.origin] = loss }
  }

  package mutating func accept(_ record: AcceptedGaps) {
    if gaps[record.key]?.isNewer(than: record) != true { gaps[record.key] = record }
  }

  /// Notes the regions that namespaces replicate to and the clusters that exist. A region that an operator has removed from
  /// either is forgotten once it is silent; any other silent region may have failed, and is kept. One that has left is
  /// forgotten at once, or its last report would be relayed to regions that do not know of the removal.
  package mutating func configure(destinations: Set<String>, clusters: Set<String>, now: Time) {
    for name in configured.destinations.subtracting(destinations).union(configured.clusters.subtracting(clusters)) {
      removedAtMs[name] = now.monotonicMs
    }
    configured = (destinations, clusters)
    removedAtMs = removedAtMs.filter { now.monotonicMs - $0.value < Self.removalMs && !destinations.contains($0.key) }
    for name in removedAtMs.keys {
      guard let last = status(of: name, now: now), !last.isFresh || hasLeft(name) else { continue }
      (entries[name], savedAtMs[name]) = (nil, nil)
      unsaved.insert(name)
    }
  }

  // MARK: Persistence

  /// The records to write now, by region. Call ``saveFailed(_:)`` for one that could not be written.
  package mutating func takeRecordsToSave(now: Time, all: Bool = false) -> [String: Record] {
    var records: [String: Record] = [:]
    for name in unsaved {
      let status = status(of: name, now: now)
      let isDue = savedAtMs[name].map { now.monotonicMs - $0 >= Self.saveIntervalMs } ?? true
      let isSilent = now.wallMs - (contactsByRegion[name]?.last?.heardAtMs ?? now.wallMs) >= Self.silenceMs
      guard all || isDue || isSilent && status?.via == name else { continue }
      records[name] = Record(status: status, savedAtMs: now.wallMs, contacts: contactsByRegion[name] ?? [])
      savedAtMs[name] = now.monotonicMs
    }
    unsaved.subtract(records.keys)
    return records
  }

  package mutating func saveFailed(_ name: String) { unsaved.insert(name) }

  package mutating func restore(_ record: Record, now: Time) {
    let unsaved = unsaved
    if var report = record.status {
      report.ageMs &+= max(0, now.wallMs &- record.savedAtMs)
      merge(report, now: now)
    }
    for contact in record.contacts { note(contact) }
    self.unsaved = unsaved
  }

  // MARK: Merging

  private func status(of name: String, now: Time) -> RelayedStatus? {
    entries[name].map { RelayedStatus(status: $0.status, ageMs: max(0, now.monotonicMs - $0.createdAtMs), via: $0.via) }
  }

  /// Other regions keep relaying a region that was removed here; that must not bring it back.
  private func isWanted(_ report: RelayedStatus) -> Bool {
    let name: String = report.status.region
    return !hasLeft(name) && (report.isFresh || entries[name] != nil || configured.destinations.contains(name))
  }

  private func hasLeft(_ name: String) -> Bool { removedAtMs[name] != nil && !configured.clusters.contains(name) }

  @discardableResult
  private mutating func merge(_ report: RelayedStatus, now: Time) -> Bool {
    let name = report.status.region
    let createdAtMs = now.monotonicMs - min(max(0, report.ageMs), Self.maximumAgeMs)
    // Relayed reports cannot crowd out a region that is linked to this one.
    guard name != region, entries[name] != nil || report.via == name || entries.count < Self.maximumRegions else {
      return false
    }
    if let known = entries[name] {
      let isSameIncarnation = known.status.origin == report.status.origin
      // A report that returns by another path must not become younger.
      if isSameIncarnation, known.status.report.asOfMs == report.status.report.asOfMs { return report.via == name }
      let isKnownDirect = known.via == name && now.monotonicMs - known.createdAtMs < Self.silenceMs
      if report.via != name, isKnownDirect { return false }
      guard createdAtMs >= known.createdAtMs || report.via == name && known.via != name && report.isFresh else {
        return false
      }
      if !isSameIncarnation { savedAtMs[name] = nil }
    }
    entries[name] = Entry(status: report.status, createdAtMs: createdAtMs, via: report.via)
    unsaved.insert(name)
    return true
  }

  /// - Parameter isLatest: whether it replaces the known contact even if the local clock was set back.
  private mutating func note(_ contact: SourceContact, isLatest: Bool = false) {
    var known = contactsByRegion[contact.origin.region] ?? []
    guard !known.isEmpty || contactsByRegion.count < Self.maximumRegions else { return }
    if !isLatest, known.contains(where: { $0.origin == contact.origin && $0.heardAtMs >= contact.heardAtMs }) { return }
    known.removeAll { $0.origin == contact.origin }
    known = (known + [contact]).sorted { $0.heardAtMs < $1.heardAtMs }
    contactsByRegion[contact.origin.region] = Array(known.suffix(Self.contactsPerRegion))
  }
}
