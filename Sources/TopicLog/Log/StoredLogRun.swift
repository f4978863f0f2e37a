import MetadataStore

/// The records of logs with neighboring names, read with two requests and not decoded.
package struct StoredLogRun: Sendable {
  package struct Log: Sendable {
    /// The last component of its path.
    package let name: String
    /// A hash of the keys and values of all its records. Nil if the run may lack some of its cursors.
    package fileprivate(set) var fingerprint: UInt64?
    fileprivate let record: MetadataRecord
    fileprivate var cursors: Range<Int> = 0..<0
  }

  private static let cursorsPerRequest: Int = 4096
  /// Bounds the memory of a run.
  private static let maximumCursors: Int = 16 * cursorsPerRequest

  package private(set) var logs: [Log]
  /// The name of the last log, if more follow in the range that was asked for.
  package let cut: String?
  private let directory: String
  private var cursors: [MetadataRecord] = []

  /// Reads the logs whose names are greater than `after` and at most `through`. Of more than twice `size`, it reads the
  /// first `size`.
  /// - Parameter directory: `tenant/namespace/domain/`.
  package init(
    in directory: String, after: String, through: String?, size: Int, from metadata: any MetadataStore
  ) async throws {
    let (topics, saved): (String, String) = ("/topics/" + directory, "/cursors/" + directory)
    // "!" sorts before every character of an encoded name.
    let found: [MetadataRecord] = try await metadata.list(
      prefix: topics, after: topics + after, before: through.map { topics + $0 + "!" }, limit: 2 * size + 1)
    let isCut: Bool = found.count > 2 * size
    let skipped: Int = topics.utf8.count
    self.directory = directory
    logs = found.prefix(isCut ? size : found.count).map {
      Log(name: String(decoding: $0.key.utf8.dropFirst(skipped), as: UTF8.self), record: $0)
    }
    cut = isCut ? logs.last?.name : nil
    guard let last: String = logs.last?.name else { return }
    var part: [MetadataRecord]
    repeat {
      guard cursors.count < Self.maximumCursors else { return }
      // "0" follows the slash.
      part = try await metadata.list(
        prefix: saved, after: cursors.last?.key ?? saved + after, before: saved + last + "0",
        limit: Self.cursorsPerRequest)
      cursors += part
    } while part.count == Self.cursorsPerRequest
    takeFingerprints(nameOffset: saved.utf8.count, last: last)
  }

  /// Decodes a log that has a fingerprint.
  package func stored(_ log: Log) throws -> StoredLog {
    try StoredLog(name: directory + log.name, record: log.record, cursors: cursors[log.cursors])
  }

  private mutating func takeFingerprints(nameOffset: Int, last: String) {
    var places: [UInt64: Int] = Dictionary(minimumCapacity: logs.count)
    for index in logs.indices {
      var name: String = logs[index].name
      // The cursors of "a" sort after those of "a-b", so they are beyond a run that ends there.
      if last.utf8.starts(with: name.utf8), let next: UInt8 = last.utf8.dropFirst(name.utf8.count).first,
        next < UInt8(ascii: "/")
      {
        continue
      }
      let hash: UInt64 = name.withUTF8 { Fingerprint.of(UnsafeRawBufferPointer($0)) }
      guard places.updateValue(index, forKey: hash) == nil else {
        for earlier in 0..<index { logs[earlier].fingerprint = nil }
        return
      }
      logs[index].fingerprint = Self.fingerprint(of: logs[index].record, after: 0)
    }
    for (index, cursor) in cursors.enumerated() {
      var key: String = cursor.key
      let hash: UInt64 = key.withUTF8 { bytes in
        var end: Int = nameOffset
        while end < bytes.count, bytes[end] != UInt8(ascii: "/") { end += 1 }
        return Fingerprint.of(UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(bytes)[nameOffset..<end]))
      }
      guard let place: Int = places[hash], let earlier: UInt64 = logs[place].fingerprint else { continue }
      logs[place].fingerprint = Self.fingerprint(of: cursor, after: earlier)
      logs[place].cursors = (logs[place].cursors.first ?? index)..<index + 1
    }
  }

  private static func fingerprint(of record: MetadataRecord, after earlier: UInt64) -> UInt64 {
    var key: String = record.key
    let named: UInt64 = key.withUTF8 { Fingerprint.of(UnsafeRawBufferPointer($0), after: earlier) }
    return record.value.withUnsafeBytes { Fingerprint.of($0, after: named) }
  }
}
