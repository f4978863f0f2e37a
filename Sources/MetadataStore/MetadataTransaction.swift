/// Writes to different keys that a store may make in one step, which saves it round trips and syncs.
///
/// A write takes effect only if all before it did. Callers must not rely on more: after an error, the first writes may have been
/// made without the rest.
public struct MetadataTransaction: Sendable {
  /// Sets one key, bound to no lease.
  public struct Write: Sendable {
    /// The path.
    public var key: String
    /// The bytes.
    public var value: [UInt8]
    /// The condition.
    public var expected: ExpectedVersion

    /// A write of the given parts.
    public init(key: String, value: [UInt8], expected: ExpectedVersion) {
      (self.key, self.value, self.expected) = (key, value, expected)
    }
  }

  /// The writes, in order.
  public var writes: [Write]
  /// Another key, which must have this version before and after the writes for the transaction to succeed.
  public var unchanged: (key: String, version: MetadataVersion)?

  /// A transaction of the given parts.
  public init(_ writes: [Write], unchanged: (key: String, version: MetadataVersion)? = nil) {
    (self.writes, self.unchanged) = (writes, unchanged)
  }

  func validate() throws {
    var keys: Set<String> = []
    for write in writes {
      try MetadataKey.validate(write.key)
      try MetadataKey.validate(value: write.value, of: write.key)
      guard keys.insert(write.key).inserted, write.key != unchanged?.key else {
        throw MetadataError.invalidKey("\(write.key) appears twice in one transaction.")
      }
    }
    if let unchanged { try MetadataKey.validate(unchanged.key) }
  }
}

extension MetadataStore {
  /// Makes the writes one by one: for stores that have no transactions.
  public func commit(_ transaction: MetadataTransaction) async throws -> [MetadataVersion] {
    try transaction.validate()
    try await requireUnchanged(transaction)
    var versions: [MetadataVersion] = []
    for write in transaction.writes { versions.append(try await put(write.key, write.value, expected: write.expected)) }
    try await requireUnchanged(transaction)
    return versions
  }

  private func requireUnchanged(_ transaction: MetadataTransaction) async throws {
    guard let (key, version) = transaction.unchanged else { return }
    guard try await get(key)?.version == version else { throw MetadataError.versionMismatch(key: key) }
  }
}
