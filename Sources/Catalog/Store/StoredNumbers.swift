/// A record with numbers that the broker adds to, or allocates by. They are checked when they are set, but a record can
/// also come from an edited dump or a damaged store.
protocol StoredNumbers {
  var hasValidNumbers: Bool { get }
}

extension PartitionedTopicMetadata: StoredNumbers {
  /// A partition's index has at most six digits.
  var hasValidNumbers: Bool {
    [partitions, initialPartitions ?? 0, remotePartitionLimit ?? 0].allSatisfy { (0...1_000_000).contains($0) }
  }
}

extension NamespacePolicies: StoredNumbers {
  var hasValidNumbers: Bool {
    guard let home: NamespaceHome = self.home else { return true }
    let numbers: [Int64] = [Int64(home.epoch), Int64(home.revision)]
    return numbers.allSatisfy { (0..<(1 << 32)).contains($0) } && min(home.sinceMs, home.transition?.sinceMs ?? 0) >= 0
      && home.sharedIDs?.fault(in: home) == nil
  }
}

extension PolicyJSON {
  /// Encodes a record of the metadata store. A leading zero byte makes it unreadable for the releases that must not use it.
  static func encodeStored(_ value: some Encodable) throws -> [UInt8] {
    let bytes: [UInt8] = try encode(value)
    return (value as? NamespacePolicies)?.excludesEarlierReleases == true ? [0] + bytes : bytes
  }

  /// Decodes a record of the metadata store.
  package static func decodeStored<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8], at key: String) throws
    -> Value
  {
    let value: Value = try decode(
      type, from: bytes.first == 0 ? Array(bytes.dropFirst()) : bytes, what: "record at \(key)")
    guard (value as? any StoredNumbers)?.hasValidNumbers != false else {
      throw PolicyError(.internalError, "The record at \(key) is damaged: a number is out of range")
    }
    return value
  }
}
