import Access
import Protobuf
import Statistics
import TopicLog
import Topics

/// One origin and destination of a relay.
struct RelayRoute: Hashable, Sendable {
  var origin: OriginKey
  var destination: String
}

/// What a topic saves about relaying.
struct RelayRecord: Sendable, Equatable {
  var table: RelayTable = RelayTable()
  var places: [RelayRoute: RelayPlace] = [:]
}

extension RelayRecord {
  init(decoding bytes: [UInt8]) throws {
    let coded: CodedRecord = try CodedRecord(serializedBytes: bytes)
    table = try RelayTable(coded.table)
    for saved in coded.places {
      var place: RelayPlace = RelayPlace()
      (place.scan.read, place.scan.last, place.floor) = (saved.lastRead.value, saved.last.value, saved.floor.value)
      (place.scan.anchor, place.delivered) = (saved.anchor.value, saved.delivered.value)
      (place.generation, place.orderID) = (saved.generation, saved.orderID)
      if saved.hasViewThrough { place.viewThrough = saved.viewThrough.value }
      place.incarnation = saved.destination.incarnation == 0 ? nil : saved.destination.incarnation
      if !saved.notes.isEmpty {
        place.scan.notes = saved.notes.reduce(into: RelayScan.Notes()) { $0.add($1.region, $1.position.value) }
      }
      places[RelayRoute(origin: saved.origin.value, destination: saved.destination.region)] = place
    }
  }

  func encoded() throws -> [UInt8] {
    var coded: CodedRecord = CodedRecord()
    coded.table = table.coded
    coded.places = places.map { route, place in
      var saved: CodedPlace = CodedPlace()
      saved.origin = route.origin.coded
      saved.destination = OriginKey(region: route.destination, incarnation: place.incarnation ?? 0).coded
      (saved.lastRead, saved.last, saved.floor) = (place.scan.read.coded, place.scan.last.coded, place.floor.coded)
      (saved.anchor, saved.delivered) = (place.scan.anchor.coded, place.delivered.coded)
      (saved.generation, saved.orderID) = (place.generation, place.orderID)
      if let end = place.viewThrough { saved.viewThrough = end.coded }
      for (region, position) in place.scan.notes?.last ?? [:] {
        saved.notes.append(.with { ($0.region, $0.position) = (region, position.coded) })
      }
      return saved
    }
    return Array(try coded.serializedData())
  }
}

extension RelayExchange {
  static let maximumBytes: Int = 512 << 10

  init(decoding bytes: [UInt8]) throws {
    try require(bytes.count <= Self.maximumBytes, "it is larger than \(Self.maximumBytes) bytes")
    let coded: CodedExchange = try CodedExchange(serializedBytes: bytes)
    (table, orderID) = (try RelayTable(coded.table), coded.orderID)
    try require(coded.offers.count <= 256, "it has more than 256 offers")
    offers = coded.offers.map {
      RelayOffer(
        origin: $0.origin.value, after: $0.after.value, kind: RelayOffer.Kind(rawValue: $0.kind) ?? .busy,
        entries: $0.entries.prefix(RelayOffer.maximumEntries).map(\.value))
    }
    acceptances = coded.acceptances.map {
      RelayAcceptance(
        origin: $0.origin.value, after: $0.after.value, passing: $0.passing.value, through: $0.through.value)
    }
  }

  func encoded() throws -> [UInt8] {
    var coded: CodedExchange = CodedExchange()
    (coded.table, coded.orderID) = (table.coded, orderID)
    coded.offers = offers.map { offer in
      .with {
        ($0.origin, $0.after) = (offer.origin.coded, offer.after.coded)
        ($0.kind, $0.entries) = (offer.kind.rawValue, offer.entries.map(\.coded))
      }
    }
    coded.acceptances = acceptances.map { acceptance in
      .with {
        ($0.origin, $0.after) = (acceptance.origin.coded, acceptance.after.coded)
        ($0.passing, $0.through) = (acceptance.passing.coded, acceptance.through.coded)
      }
    }
    return Array(try coded.serializedData())
  }
}

private func require(_ condition: Bool, _ fault: @autoclosure () -> String) throws(LinkError) {
  guard condition else { throw LinkError(fault()) }
}

/// Versions are incremented, so they must leave room for that.
private func counter(_ value: Int64) throws(LinkError) -> Int64 {
  try require((0..<1 << 62).contains(value), "version \(value) is out of range")
  return value
}

extension RelayTable {
  fileprivate init(_ coded: CodedTable) throws {
    self.init()
    try require(max(coded.grants.count, coded.marks.count) <= 2 * Self.maximumGrants, "it has too many regions")
    for grant in coded.grants { grants[grant.origin.value] = try RelayGrant(grant) }
    for row in coded.marks { marks[row.region.region] = try RegionMarks(row) }
  }

  fileprivate var coded: CodedTable {
    .with { ($0.grants, $0.marks) = (grants.values.map(\.coded), marks.values.map(\.coded)) }
  }
}

extension RelayGrant {
  fileprivate init(_ coded: CodedGrant) throws {
    self.init(
      origin: coded.origin.value, epoch: try counter(coded.epoch), version: try counter(coded.version),
      head: coded.head.value, denied: Set(coded.denied), isWaiting: coded.isWaiting)
    for row in coded.terms {
      terms[row.region] = Terms(
        incarnation: row.incarnation == 0 ? nil : row.incarnation, generation: row.generation, stored: row.stored.value,
        done: row.done.value, isDirect: row.isDirect, gaps: ReplicationGaps(properties: row.gaps, region: ""),
        isPaused: row.isPaused, isLimited: row.isLimited, history: row.history.value)
    }
  }

  fileprivate var coded: CodedGrant {
    var coded: CodedGrant = CodedGrant()
    (coded.origin, coded.epoch, coded.version, coded.head) = (origin.coded, epoch, version, head.coded)
    (coded.denied, coded.isWaiting) = (denied.sorted(), isWaiting)
    coded.terms = terms.map { region, terms in
      .with {
        ($0.region, $0.incarnation, $0.generation) = (region, terms.incarnation ?? 0, terms.generation)
        ($0.stored, $0.done, $0.isDirect) = (terms.stored.coded, terms.done.coded, terms.isDirect)
        ($0.isPaused, $0.isLimited) = (terms.isPaused, terms.isLimited)
        if terms.history > .earliest { $0.history = terms.history.coded }
        terms.gaps.write(into: &$0.gaps, region: "")
      }
    }
    return coded
  }
}

extension RegionMarks {
  fileprivate init(_ coded: CodedMarks) throws {
    self.init(region: coded.region.value, version: try counter(coded.version))
    for row in coded.marks {
      marks[row.origin.value] = Mark(
        watermark: row.watermark.value, carrier: row.carrier.isEmpty ? nil : row.carrier,
        epoch: row.epoch, disputed: row.hasDisputed ? row.disputed.value : nil,
        gaps: ReplicationGaps(properties: row.gaps, region: ""))
    }
    (hasTransactions, vouch) = (coded.supportsTransactions, Vouch(rawValue: coded.vouch))
    resumesTransactions = coded.resumesTransactions
    limits = coded.limits.map { Problem(origin: $0.origin, destination: $0.destination, reason: $0.reason) }
    problems = coded.problems.map { Problem(origin: $0.origin, destination: $0.destination, reason: $0.reason) }
  }

  fileprivate var coded: CodedMarks {
    var coded: CodedMarks = CodedMarks()
    (coded.region, coded.version) = (region.coded, version)
    (coded.supportsTransactions, coded.vouch) = (hasTransactions, vouch.rawValue)
    coded.resumesTransactions = resumesTransactions
    coded.marks = marks.map { origin, mark in
      .with {
        ($0.origin, $0.watermark, $0.carrier) = (origin.coded, mark.watermark.coded, mark.carrier ?? "")
        $0.epoch = mark.epoch
        mark.gaps.write(into: &$0.gaps, region: "")
        if let disputed = mark.disputed { $0.disputed = disputed.coded }
      }
    }
    coded.limits = limits.map { limit in
      .with { ($0.origin, $0.destination, $0.reason) = (limit.origin, limit.destination, limit.reason) }
    }
    coded.problems = problems.map { problem in
      .with { ($0.origin, $0.destination, $0.reason) = (problem.origin, problem.destination, problem.reason) }
    }
    return coded
  }
}

extension CodedPosition {
  fileprivate var value: Position { Position(ledgerID: max(0, ledgerID) - 1, entryID: max(0, entryID) - 1) }
}

extension Position {
  fileprivate var coded: CodedPosition { .with { ($0.ledgerID, $0.entryID) = (ledgerID &+ 1, entryID &+ 1) } }
}

extension CodedOrigin {
  fileprivate var value: OriginKey { OriginKey(region: region, incarnation: incarnation) }
}

extension OriginKey {
  fileprivate var coded: CodedOrigin { .with { ($0.region, $0.incarnation) = (region, incarnation) } }
}

extension CodedWatermark {
  fileprivate var value: Watermark { Watermark(position: position.value, storedAtMs: storedAtMs) }
}

extension Watermark {
  fileprivate var coded: CodedWatermark { .with { ($0.position, $0.storedAtMs) = (position.coded, storedAtMs) } }
}
