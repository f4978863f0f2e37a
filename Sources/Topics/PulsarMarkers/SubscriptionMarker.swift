import Bytes
import Protobuf
import PulsarWire
import TopicLog

/// A marker with which Apache Pulsar replicates subscriptions. Markers travel as entries, but Meridian never stores one.
package enum SubscriptionMarker: Hashable, Sendable {
  /// Asks for the end of the receiver's log.
  case request(id: String)
  /// The end of the sender's log. It follows all of the sender's entries up to there.
  case response(id: String, end: Position)
  /// Each listed cluster acknowledges its log up to its position.
  case update(subscription: String, positions: [String: Position])

  /// Why a marker cannot be used.
  struct Invalid: Error, CustomStringConvertible {
    let description: String
  }

  private enum Kind: Int32 {
    case request = 10
    case response = 11
    case update = 13
  }

  /// Markers wait in memory, so their size is limited. Pulsar's have about a hundred bytes.
  static let maximumBytes: Int = 4096

  /// Decodes an entry from the cluster `sender`. Returns nil for other kinds of entries.
  init?(entry: ByteBuffer, from sender: String) throws {
    let header = try EntryHeader.parse(entry)
    guard let kind = try MessageMetadataView(header.metadata).markerType.flatMap(Kind.init) else { return nil }
    let payload = header.payload.readableBytesView
    guard payload.count <= Self.maximumBytes else {
      throw Invalid(description: "the marker has \(payload.count) bytes, expected at most \(Self.maximumBytes)")
    }
    switch kind {
    case .request:
      self = .request(id: try ProtoMarkerRequest(serializedBytes: payload).snapshotID)
    case .response:
      let response = try ProtoMarkerResponse(serializedBytes: payload)
      guard response.end.cluster == sender else {
        throw Invalid(description: "the response contains the position of another cluster")
      }
      self = .response(id: response.snapshotID, end: response.end.decoded)
    case .update:
      let update = try ProtoMarkerUpdate(serializedBytes: payload)
      let positions = Dictionary(update.positions.map { ($0.cluster, $0.decoded) }, uniquingKeysWith: min)
      self = .update(subscription: update.subscription, positions: positions)
    }
  }

  /// The entry that the replicator of `sender` publishes.
  package func entry(from sender: String, nowMs: Int64) throws -> ByteBuffer {
    let (kind, bytes) = try payload(from: sender)
    var metadata = MessageMetadata(producerName: "pulsar.marker", sequenceID: 0, publishTimeMs: nowMs)
    (metadata.markerType, metadata.replicatedFrom) = (kind.rawValue, sender)
    let payload = ByteBuffer(bytes: bytes)
    var entry = ByteBuffer()
    EntryEncoder.encode(metadata, payload: payload, into: &entry)
    entry.writeImmutableBuffer(payload)
    return entry
  }

  private func payload(from sender: String) throws -> (Kind, [UInt8]) {
    switch self {
    case .request(let id):
      var request = ProtoMarkerRequest()
      (request.snapshotID, request.sourceCluster) = (id, sender)
      return (.request, try request.serializedBytes())
    case .response(let id, let end):
      var response = ProtoMarkerResponse()
      (response.snapshotID, response.end) = (id, ProtoMarkerClusterPosition(sender, end))
      return (.response, try response.serializedBytes())
    case .update(let subscription, let positions):
      var update = ProtoMarkerUpdate()
      update.subscription = subscription
      update.positions = positions.sorted { $0.key < $1.key }.map { ProtoMarkerClusterPosition($0.key, $0.value) }
      return (.update, try update.serializedBytes())
    }
  }
}

extension ProtoMarkerClusterPosition {
  fileprivate init(_ cluster: String, _ value: Position) {
    self.init()
    self.cluster = cluster
    position.ledgerID = UInt64(bitPattern: value.ledgerID)
    position.entryID = UInt64(bitPattern: value.entryID)
  }

  fileprivate var decoded: Position {
    Position(ledgerID: Int64(bitPattern: position.ledgerID), entryID: Int64(bitPattern: position.entryID))
  }
}
