import Bytes

/// The parsers that meet the outside. Each has a folder of inputs in `Corpus`.
public enum FuzzTarget: String, CaseIterable, Sendable {
  case frames, protobuf, http, json, jwt, properties, topology, bookie, journal, entrylog, index, compressed
  case xml, credentials, avro, descriptors, pattern, link, offload, view, election, transaction, pack, manifest, runs

  /// Throws if the main parser of the target refuses the bytes. A trap is a finding.
  public func feed(_ bytes: [UInt8]) throws {
    switch self {
    case .frames: try WireFuzzing.frames(bytes)
    case .compressed: try WireFuzzing.compressed(bytes)
    case .protobuf: try WireFuzzing.protobuf(bytes)
    case .http: try WireFuzzing.http(bytes)
    case .bookie: try WireFuzzing.bookie(bytes)
    case .json: try TextFuzzing.json(bytes)
    case .jwt: try TextFuzzing.jwt(bytes)
    case .properties: try TextFuzzing.properties(bytes)
    case .topology: try TextFuzzing.topology(bytes)
    case .journal: try StorageFuzzing.journal(bytes)
    case .entrylog: try StorageFuzzing.entryLog(bytes)
    case .index: try StorageFuzzing.index(bytes)
    case .xml: try StoreFuzzing.xml(bytes)
    case .credentials: try StoreFuzzing.credentials(bytes)
    case .avro: try SchemaFuzzing.avro(bytes)
    case .descriptors: try SchemaFuzzing.descriptors(bytes)
    case .pattern: try PatternFuzzing.pattern(bytes)
    case .link: try LinkFuzzing.link(bytes)
    case .offload: try OffloadFuzzing.object(bytes)
    case .view: try ViewFuzzing.view(bytes)
    case .election: try ElectionFuzzing.messages(bytes)
    case .transaction: try TransactionFuzzing.messages(bytes)
    case .pack: try BackupFuzzing.pack(bytes)
    case .manifest: try BackupFuzzing.manifest(bytes)
    case .runs: try NumberingFuzzing.runs(bytes)
    }
  }
}

/// The refusal of a parser that has no error of its own.
struct Refusal: Error {}

extension [UInt8] {
  /// As a network might deliver them; the last byte chooses the size.
  var pieces: [ByteBuffer] {
    let size = Int(last ?? 0) + 1 + count / 32
    return stride(from: 0, to: count, by: size).map { ByteBuffer(bytes: self[$0...].prefix(size)) }
  }
}
