import Bytes
import Compression
import PulsarWire
import TopicLog

/// The beginning of one message, in a bounded size.
struct MessagePreview: Codable, Sendable {
  enum Note: String, Codable, Sendable {
    case encrypted, chunk, marker, undecodable
  }

  static let maximumTextBytes: Int = 4096
  private static let maximumHexBytes: Int = 512
  private static let maximumFieldBytes: Int = 256
  private static let maximumProperties: Int = 32

  let id: String
  var publishTimeMs: Int64?
  var producer: String?
  var key: String?
  /// The region where the message was published, if it was replicated here.
  var origin: String?
  var properties: NameMap<String> = [:]
  /// The bytes of the whole payload: as stored if there is a note, otherwise uncompressed.
  var size: Int = 0
  var text: String?
  var hex: String?
  /// Whether the payload, the properties or any other field was shortened.
  var isTruncated: Bool = false
  var note: Note?

  func matches(_ search: SearchText) -> Bool {
    [id, producer, key, origin, text, hex].contains { $0.map(search.matches) == true }
      || properties.contains { search.matches($0.key) || search.matches($0.value) }
  }

  fileprivate mutating func show(producer: String?, origin: String?, key: String?, _ all: [MessageProperty]) {
    var isCut: Bool = all.count > Self.maximumProperties
    func cut(_ text: String) -> String {
      guard text.utf8.count > Self.maximumFieldBytes else { return text }
      isCut = true
      return String(decoding: text.utf8.prefix(Self.maximumFieldBytes), as: UTF8.self) + "…"
    }
    (self.producer, self.origin, self.key) = (producer.map(cut), origin.map(cut), key.map(cut))
    for property in all.prefix(Self.maximumProperties) { properties[cut(property.key)] = cut(property.value) }
    isTruncated = isTruncated || isCut
  }

  fileprivate mutating func show(_ payload: ByteBuffer) {
    size = payload.readableBytes
    let head: [UInt8] = Array(payload.readableBytesView.prefix(Self.maximumTextBytes))
    if note == nil || note == .chunk, !head.contains(where: { $0 < 0x09 }) {
      // The limit can split a character.
      text =
        (0...(head.count < size ? 3 : 0)).lazy.compactMap { String(validating: head.dropLast($0), as: UTF8.self) }.first
    }
    if text == nil {
      hex = head.prefix(Self.maximumHexBytes).map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
    isTruncated = isTruncated || size > (text == nil ? Self.maximumHexBytes : Self.maximumTextBytes)
  }
}

/// The messages of one entry. An entry that cannot be decoded within the limits counts as one message, with a note.
struct EntryContents {
  private static let maximumBytes: Int = 16 << 20
  private static let maximumBatch: Int32 = 100_000

  private let position: Position
  private var payload: ByteBuffer
  private var metadata: MessageMetadata?
  private var origin: String?
  private var batch: [BatchReader.Message] = []
  private var note: MessagePreview.Note?
  private(set) var decompressedBytes: Int = 0

  init(_ entry: LogEntry) {
    (position, payload) = (entry.position, entry.payload)
    do { note = try decode() } catch { (note, batch) = (.undecodable, []) }
  }

  var count: Int { max(1, batch.count) }

  func preview(_ index: Int) -> MessagePreview {
    let part: BatchReader.Message? = batch.isEmpty ? nil : batch[index]
    var preview: MessagePreview = MessagePreview(
      id: "\(MessagePeek.ID(position: position, index: part?.index))", publishTimeMs: metadata?.publishTimeMs,
      note: note)
    preview.show(
      producer: metadata?.producerName, origin: origin,
      key: part == nil ? metadata?.partitionKey : part?.metadata.partitionKey,
      part?.metadata.properties ?? metadata?.properties ?? [])
    preview.show(part?.payload ?? payload)
    return preview
  }

  private mutating func decode() throws -> MessagePreview.Note? {
    let header: EntryHeader = try EntryHeader.parse(payload)
    let metadata: MessageMetadata = try MessageMetadata(decoding: header.metadata)
    (self.metadata, payload) = (metadata, header.payload)
    origin = header.brokerEntryMetadata?.origin?.region ?? metadata.replicatedFrom
    if metadata.markerType != nil { return .marker }
    if !metadata.encryptionKeys.isEmpty { return .encrypted }
    if metadata.numChunksFromMessage ?? 1 > 1 { return .chunk }
    var plain: ByteBuffer = payload
    if metadata.compression != .none {
      guard let codec = metadata.compression.codec else { return .undecodable }
      decompressedBytes = min(Int(metadata.uncompressedSize), Self.maximumBytes)
      plain = try codec.decompress(payload, uncompressedSize: Int(metadata.uncompressedSize), limit: Self.maximumBytes)
    }
    if let count = metadata.numMessagesInBatch {
      guard (1...Self.maximumBatch).contains(count) else { return .undecodable }
      var reader: BatchReader = BatchReader(payload: plain, count: Int(count))
      while let message = try reader.next() { batch.append(message) }
    }
    payload = plain
    return nil
  }
}
