import Protobuf

/// A note in an origin's chain: between an entry and its predecessor, the origin has entries that were not sent on this stream.
public struct MissingEntries: Hashable, Sendable {
  /// The `region` of a note about entries that any region may be owed: a late start, a skip or a gap.
  public static let everyRegion: String = "*"
  /// The `region` of a note that repeats the position of an ``everyRegion`` note, to say that the origin has published nothing
  /// up to there since it created the topic.
  public static let topicStart: String = "^"
  /// The `region` of a note about entries that topic compaction has removed. No region is owed them.
  package static let compacted: String = "~"
  /// The `region` of a note about entries of a transaction that other regions may have got, and this one is not owed.
  package static let transactional: String = "#"
  /// The `region` of a note that the origin may have lost entries up to there in a restore, which a third region still has.
  /// No region is owed them.
  package static let branch: String = "|"
  /// The most bytes that the notes of one entry may take, so that the largest entry still fits into a frame.
  package static let maximumBytes: Int = 128

  /// The region that the entries are for.
  public var region: String
  /// The ledger of the last of these entries.
  public var ledgerID: Int64
  /// Its id in that ledger.
  public var entryID: Int64

  /// Creates a note.
  public init(region: String, ledgerID: Int64, entryID: Int64) {
    (self.region, self.ledgerID, self.entryID) = (region, ledgerID, entryID)
  }

  init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
    self.init(region: "", ledgerID: 0, entryID: 0)
    while let tag = try reader.tag() {
      switch tag {
      case 10: region = try reader.byteString().text
      case 16: ledgerID = try reader.int64()
      case 24: entryID = try reader.int64()
      default: try reader.skip(tag)
      }
    }
  }

  private var contentSize: Int {
    ProtobufSize.field(10, region) + ProtobufSize.field(16, ledgerID) + ProtobufSize.field(24, entryID)
  }

  /// The size of the notes as fields of an ``OriginStamp``.
  package static func encodedSize(of notes: [MissingEntries]) -> Int {
    notes.reduce(0) { $0 + ProtobufSize.delimited(74, $1.contentSize) }
  }

  func write(to writer: inout ProtobufWriter) {
    writer.field(74, UInt64(contentSize))
    writer.field(10, region)
    writer.field(16, ledgerID)
    writer.field(24, entryID)
  }
}
