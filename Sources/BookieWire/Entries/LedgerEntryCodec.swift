import Bytes
import Checksums

/// Builds and verifies the entries of one ledger: the header, the digest over header and payload, the payload itself
/// untouched and uncopied.
public struct LedgerEntryCodec: Sendable {
  /// The ledger's digest type.
  public let digest: LedgerDigest
  private let authenticationKey: [UInt8]

  /// A codec for a ledger that was created with this digest and password.
  public init(digest: LedgerDigest, password: [UInt8] = []) {
    self.digest = digest
    authenticationKey = digest == .hmac ? SHA1.digest([Array("mac".utf8), password]) : []
  }

  /// Bytes that an entry has in front of its payload.
  public var overhead: Int { LedgerEntryHeader.byteCount + digest.byteCount }

  /// The entry with this header whose payload is `first` followed by `second`.
  public func encode(_ header: LedgerEntryHeader, _ first: ByteBuffer, _ second: ByteBuffer = ByteBuffer())
    -> EntryBytes
  {
    var head = ByteBuffer(repeating: 0, count: overhead)
    head.withUnsafeMutableReadableBytes { front in
      first.withUnsafeReadableBytes { first in second.withUnsafeReadableBytes { write(header, first, $0, to: front) } }
    }
    return EntryBytes(head: head, body: first, tail: second)
  }

  /// The entries of a run as they are stored, numbered on from `previous`: the header of the entry before them, with the last
  /// confirmed entry as it is now.
  public func encode(_ run: EntryRun, after previous: LedgerEntryHeader) -> EntryRun {
    var (header, index) = (previous, 0)
    return run.prefixed(by: overhead) { front, head, body in
      header.entryID += 1
      header.length += Int64(head.count + body.count)
      write(header, head, body, checksum: run.bodyChecksum(at: index), to: front)
      index += 1
    }
  }

  /// Takes an entry apart that a bookie returned, after verifying its size, its digest and that it is the one asked for.
  ///
  /// - Parameters:
  ///   - entry: the bytes as stored.
  ///   - ledgerID: the ledger that was asked for.
  ///   - entryID: the entry that was asked for; nil for a read of the last entry.
  /// - Returns: the header and a slice of the payload.
  @inlinable @inline(__always)
  public func decode(
    _ entry: ByteBuffer, ledgerID: Int64, entryID: Int64?
  ) throws(BookieWireError) -> (header: LedgerEntryHeader, payload: ByteBuffer) {
    let header = try entry.withUnsafeReadableBytes { bytes throws(BookieWireError) in
      try verifiedHeader(of: bytes, ledgerID: ledgerID, entryID: entryID)
    }
    var payload = entry
    payload.moveReaderIndex(forwardBy: overhead)
    return (header, payload)
  }

  /// As ``decode(_:ledgerID:entryID:)``; the payload begins behind ``overhead``.
  public func verifiedHeader(
    of entry: UnsafeRawBufferPointer, ledgerID: Int64, entryID: Int64?
  ) throws(BookieWireError) -> LedgerEntryHeader {
    guard entry.count >= overhead else { throw .entryTooShort(entry.count, atLeast: overhead) }
    let (ledger, id, confirmed, length) = entry.loadUnaligned(as: (Int64, Int64, Int64, Int64).self)
    let header = LedgerEntryHeader(
      ledgerID: ledger.bigEndian, entryID: id.bigEndian, lastAddConfirmed: confirmed.bigEndian, length: length.bigEndian
    )
    guard header.ledgerID == ledgerID, entryID == nil || header.entryID == entryID else {
      throw .entryMismatch(
        expectedLedger: ledgerID, expectedEntry: entryID, ledgerID: header.ledgerID, entryID: header.entryID)
    }
    guard hasDigest(entry, header) else { throw .digestMismatch(ledgerID: header.ledgerID, entryID: header.entryID) }
    return header
  }

  private func hasDigest(_ entry: UnsafeRawBufferPointer, _ header: LedgerEntryHeader) -> Bool {
    let (end, payload) = (LedgerEntryHeader.byteCount, UnsafeRawBufferPointer(rebasing: entry[overhead...]))
    if digest == .crc32c {
      let sum = CRC32C.checksum(payload, extending: CRC32C.checksum(UnsafeRawBufferPointer(rebasing: entry[..<end])))
      return sum.bigEndian == entry.loadUnaligned(fromByteOffset: end, as: UInt32.self)
    }
    return withUnsafeTemporaryAllocation(byteCount: 64, alignment: 8) { front in
      write(header, payload, .init(start: nil, count: 0), to: front)
      return (end..<overhead).allSatisfy { front[$0] == entry[$0] }
    }
  }

  /// Writes the header, and the digest over it and the two pieces of the payload.
  /// - Parameter checksum: the CRC32C of the second piece, if it is known.
  private func write(
    _ header: LedgerEntryHeader, _ first: UnsafeRawBufferPointer, _ second: UnsafeRawBufferPointer,
    checksum: UInt32? = nil, to front: UnsafeMutableRawBufferPointer
  ) {
    let end = LedgerEntryHeader.byteCount
    front.storeBytes(
      of: (
        header.ledgerID.bigEndian, header.entryID.bigEndian, header.lastAddConfirmed.bigEndian, header.length.bigEndian
      ), as: (Int64, Int64, Int64, Int64).self)
    let head = UnsafeRawBufferPointer(rebasing: front[..<end])
    switch digest {
    case .crc32c:
      var sum = CRC32C.checksum(first, extending: CRC32C.checksum(head))
      if let checksum {
        sum = CRC32C.combine(sum, checksum, lengthOfB: second.count)
      } else if !second.isEmpty {
        sum = CRC32C.checksum(second, extending: sum)
      }
      front.storeBytes(of: sum.bigEndian, toByteOffset: end, as: UInt32.self)
    case .crc32:
      let sum = [head, first, second].reduce(0) { CRC32IEEE.checksum($1, extending: $0) }
      front.storeBytes(of: UInt64(sum).bigEndian, toByteOffset: end, as: UInt64.self)
    case .hmac:
      front[end...].copyBytes(
        from: SHA1.authenticationCode(of: Array(head) + Array(first) + Array(second), key: authenticationKey))
    case .dummy: break
    }
  }
}
