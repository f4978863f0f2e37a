import Bytes

/// Ordinary adds to one ledger, with request ids that follow each other. On a socket each is a frame of its own.
public struct AddRun: Sendable {
  /// One add.
  public struct Entry: Hashable, Sendable {
    /// The entry's number in its ledger.
    public var id: Int64
    /// Its bytes, as it is stored.
    public var size: Int

    /// An add of the given fields.
    @inlinable public init(id: Int64, size: Int) { (self.id, self.size) = (id, size) }
  }

  /// The request id of the first add.
  public var firstRequestID: UInt64 = 0
  /// The ledger's key.
  public let masterKey: LedgerMasterKey
  /// The ledger.
  public let ledgerID: Int64
  /// Consecutive entries as they are stored.
  public let bytes: EntryRun
  /// The number of the first of them.
  public let firstEntryID: Int64
  /// Those of them that are added: a bookie of a striped ledger does not get all.
  public let entries: [Entry]

  /// A run of the given fields.
  public init(masterKey: LedgerMasterKey, ledgerID: Int64, bytes: EntryRun, firstEntryID: Int64, entries: [Entry]) {
    self.masterKey = masterKey
    self.ledgerID = ledgerID
    self.bytes = bytes
    self.firstEntryID = firstEntryID
    self.entries = entries
  }

  /// A run of one add.
  public init(_ add: AddRequest) {
    self.init(
      masterKey: add.masterKey, ledgerID: add.ledgerID, bytes: EntryRun(head: add.entry.joined(), body: ByteBuffer()),
      firstEntryID: add.entryID, entries: [Entry(id: add.entryID, size: add.entry.count)])
    firstRequestID = add.requestID ?? 0
  }

  /// One of `entries` as a request of its own.
  public func request(at index: Int) -> BookieRequest {
    let place = Int(entries[index].id - firstEntryID)
    return .add(
      AddRequest(
        requestID: firstRequestID + UInt64(index), masterKey: masterKey, ledgerID: ledgerID, entryID: entries[index].id,
        entry: EntryBytes(head: bytes.head(at: place), body: bytes.body(at: place))))
  }
}
