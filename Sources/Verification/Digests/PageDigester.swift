import Bytes
import Catalog
import FoundationEssentials
import LogModel
import PulsarWire

/// Builds one ``DigestPage`` from entries in log order. One thread uses it at a time.
final class PageDigester: @unchecked Sendable {
  private struct Lane {
    let region: String
    let incarnation: UInt64?
    /// The digests of the origin's current bucket.
    var open: [OriginDigest] = []
    var hasMisplaced: Bool = false
  }

  private static let maximumPulsarClusters: Int = 16

  private let request: DigestRequest
  private let log: any DigestSource
  private let local: (region: String, incarnation: UInt64?)
  private let hasher: FingerprintHasher = FingerprintHasher()
  private var page: DigestPage
  /// One for each window.
  private var lanes: [Lane]
  private var schemas: [ByteBuffer: (sum: Fingerprint, isRemoved: Bool)] = [:]
  private var hidden: [HiddenMessages.Run] = []
  private var head: ByteBuffer = ByteBuffer()

  init(_ request: DigestRequest, of log: any DigestSource) {
    let local: MessageOrigin = log.localOrigin
    self.log = log
    (self.request, self.local) = (request, (local.region, UInt64(local.incarnation)))
    page = DigestPage(windows: request.windows)
    lanes = request.windows.map { Lane(region: $0.origin.region, incarnation: UInt64($0.origin.incarnation)) }
  }

  var digestCount: Int { lanes.reduce(page.digests.count + hidden.count) { $0 + $1.open.count } }

  var result: DigestPage {
    var result: DigestPage = page
    result.digests += lanes.flatMap(\.open)
    result.hidden = hidden.isEmpty ? nil : hidden
    return result
  }

  func define(schema version: ByteBuffer, as definition: [UInt8]) throws {
    schemas[version] = (try hasher.hash(ByteBuffer(bytes: definition), ByteBuffer()), definition.isEmpty)
  }

  /// Adds the entries from index `start` on. It stops at an entry whose schema version must be defined first.
  func add(_ entries: [LogEntry], from start: Int) throws -> (index: Int, schema: ByteBuffer)? {
    for index in start..<entries.count {
      do {
        if let version = try add(entries[index]) { return (index, version) }
      } catch {
        throw BrokerError(.preconditionFailed, "Failed to digest entry \(entries[index].position): \(error)")
      }
    }
    return nil
  }

  private func add(_ entry: LogEntry) throws -> ByteBuffer? {
    let header: EntryHeader = try EntryHeader.parse(entry.payload)
    let metadata: MessageMetadataView = try MessageMetadataView(header.metadata)
    guard metadata.facts.markerType == nil else {
      if metadata.facts.markerType == 0, request.bucket == nil { noteHidden(header, at: entry.position) }
      return nil
    }
    let messages: Int = metadata.facts.messageCount(inBytes: entry.payload.readableBytes - header.producerBytesOffset)
    let stamp: OriginStamp? = header.brokerEntryMetadata?.origin
    if stamp.map({ $0.incarnation == 0 }) ?? metadata.facts.isReplicated {
      let cluster: String = String((stamp?.region ?? metadata.replicatedFrom ?? "").prefix(256))
      let fits: Bool = page.pulsarMessages.count < Self.maximumPulsarClusters || page.pulsarMessages[cluster] != nil
      page.pulsarMessages[fits ? cluster : "other clusters", default: 0] += messages
      return nil
    }
    let place: EntryPlace = EntryPlace(header, at: entry.position)
    let source: (region: String, incarnation: UInt64?) = stamp.map { ($0.region, $0.incarnation) } ?? local
    guard let lane = lanes.firstIndex(where: { $0.incarnation == source.incarnation && $0.region == source.region }),
      place.position <= page.windows[lane].through
    else {
      page.newerMessages += messages
      return nil
    }
    if header.brokerEntryMetadata?.overtakenBy ?? 0 != 0 { page.lateMessages = (page.lateMessages ?? 0) + messages }
    let origin: MessageOrigin = page.windows[lane].origin
    for note in stamp?.missing ?? [] where note.region == MissingEntries.compacted {
      page.windows[lane].compactedThrough = Position(ledgerID: note.ledgerID, entryID: note.entryID)
    }
    // The rest of such a batch is compared as part of the table.
    if stamp != nil, metadata.facts.listsCompactedBatch, log.isCompactedBatch(entry.payload, messages: messages) {
      page.windows[lane].compactedThrough = place.position
      return nil
    }
    if let bucket = request.bucket {
      guard bucket == DigestBucket(origin, place.position), request.export?.contains(place.position.entryID) != false
      else { return nil }
    }
    var schema: Fingerprint = Fingerprint()
    var use: OriginDigest.SchemaUse?
    if let version = metadata.schemaVersion, version.readableBytes > 0 {
      guard let known = schemas[version] else { return version }
      schema = known.sum
      if request.bucket != nil {
        use = OriginDigest.SchemaUse(
          isRemoved: known.isRemoved,
          sumWithoutSchema: try fingerprint(header, at: place.position, schema: Fingerprint()))
      }
    }
    var digest: OriginDigest = OriginDigest(
      origin: origin, recipients: metadata.replicateTo.map { request.regions.filter($0.contains) }, first: place,
      last: place, messages: messages, bytes: header.payloadRange.count,
      sum: try fingerprint(header, at: place.position, schema: schema), schema: use)
    if request.export != nil { digest.data = Data(entry.payload.readableBytesView).base64EncodedString() }
    if request.bucket == nil { merge(digest, into: lane) } else { page.digests.append(digest) }
    return nil
  }

  private func noteHidden(_ header: EntryHeader, at local: Position) {
    let stamp: OriginStamp? = header.brokerEntryMetadata?.origin
    let origin: MessageOrigin =
      stamp.map { MessageOrigin(region: $0.region, incarnation: $0.incarnation) } ?? log.localOrigin
    let position: Position = EntryPlace(header, at: local).position
    if let run: HiddenMessages.Run = hidden.last, run.origin == origin, run.last.ledgerID == position.ledgerID,
      run.last.entryID &+ 1 == position.entryID
    {
      hidden[hidden.count - 1].last = position
    } else {
      hidden.append(HiddenMessages.Run(origin: origin, first: position, last: position))
    }
  }

  private func fingerprint(_ entry: EntryHeader, at position: Position, schema: Fingerprint) throws -> Fingerprint {
    head.clear()
    head.writeInteger(position.ledgerID)
    head.writeInteger(position.entryID)
    head.writeInteger(Int64(entry.payloadRange.count))
    withUnsafeBytes(of: schema) { _ = head.writeBytes($0) }
    try MetadataRewriter.appendCanonical(entry.metadata, to: &head)
    return try hasher.hash(head, entry.payload)
  }

  private func merge(_ digest: OriginDigest, into lane: Int) {
    let position: Position = digest.first.position
    if position > page.windows[lane].highest {
      page.windows[lane].highest = position
    } else if !lanes[lane].hasMisplaced {
      lanes[lane].hasMisplaced = true
      page.misplaced.append(digest)
    }
    if let open = lanes[lane].open.first?.first,
      DigestBucket.start(of: open.position) != DigestBucket.start(of: position)
    {
      page.digests += lanes[lane].open
      lanes[lane].open.removeAll(keepingCapacity: true)
    }
    lanes[lane].open.merge(digest)
  }
}
