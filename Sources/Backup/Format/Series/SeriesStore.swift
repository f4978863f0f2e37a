import Bytes
import EventLoops
import JSONCoding
import LogModel
import ObjectStore

/// Writes and reads the objects of one series, from any loop. Each write has a new name, so nothing is overwritten.
package struct SeriesStore: Sendable {
  /// For compression, encryption and other work that would block a loop.
  static let threads: NIOThreadPool = {
    let pool = NIOThreadPool(numberOfThreads: 2, name: "backup")
    pool.start()
    return pool
  }()

  private static let largestManifest: Int64 = 64 << 20

  let bucket: BackupBucket
  package let id: String

  var manifestsPath: String { "\(id)/manifests/" }
  var packsPath: String { "\(id)/packs/" }

  func path(of manifest: ManifestName) -> String { manifestsPath + manifest.description }
  func path(of pack: PackReference) -> String { packsPath + pack.name }

  // MARK: Writing

  func write(_ pack: PackBuilder, base: Int64? = nil) async throws -> PackReference {
    let name: String = ObjectNames.unique()
    let cipher = try ObjectCipher(creating: packsPath + name, keys: bucket.keys)
    let sealed: (object: ByteBuffer, index: BlockLocation) = try await Self.threads.runIfActive {
      try pack.sealed(with: cipher)
    }
    try await bucket.store.put(bucket.prefix + packsPath + name, sealed.object)
    return PackReference(name: name, header: SavedBytes(cipher.header), index: sealed.index, base: base)
  }

  func write(_ manifest: Manifest) async throws -> ManifestName {
    let name = ManifestName(number: manifest.number, suffix: ObjectNames.unique())
    let cipher = try ObjectCipher(creating: path(of: name), keys: bucket.keys)
    let object: ByteBuffer = try await Self.threads.runIfActive {
      let content = ByteBuffer(bytes: try JSON.encode(manifest))
      // A manifest that readers reject would end the series unnoticed.
      _ = try Manifest(decoding: content)
      var object = ByteBuffer(bytes: cipher.header)
      guard try cipher.seal(content, into: &object).range.upperBound <= Self.largestManifest else {
        throw BackupError(.invalid, "failed to write manifest \(name): it exceeds \(Self.largestManifest) bytes")
      }
      return object
    }
    try await bucket.store.put(bucket.prefix + path(of: name), object)
    return name
  }

  // MARK: Reading

  func manifest(_ name: ManifestName) async throws -> Manifest {
    let path: String = path(of: name)
    return try await read(path, 0..<Self.largestManifest) { object in
      var block: ByteBuffer = object
      let header: [UInt8] = block.readBytes(length: ObjectCipher.headerSize) ?? []
      let cipher = try ObjectCipher(header: header, name: path, keys: bucket.keys)
      let manifest = try Manifest(decoding: cipher.open(block, at: UInt32(header.count)))
      guard manifest.number == name.number, manifest.series.id == id else {
        throw FormatViolation("its content does not match its name")
      }
      return manifest
    }
  }

  /// Makes one request, for the index only.
  func index(of pack: PackReference) async throws -> PackIndex {
    try await read(path(of: pack), pack.index.range) {
      try PackIndex(decoding: cipher(of: pack).open($0, at: pack.index.offset), at: pack.index.offset)
    }
  }

  /// The entries of each of `runs`. Makes one request, for the part of the pack that they span.
  func entries(of runs: [SavedRun], in pack: PackReference) async throws -> [LogEntries] {
    guard let start = runs.map(\.block.range.lowerBound).min(), let end = runs.map(\.block.range.upperBound).max()
    else {
      return []
    }
    return try await read(path(of: pack), start..<end) { bytes in
      let cipher: ObjectCipher = try cipher(of: pack)
      return try runs.map { try EntryBlock.decode(Self.open($0.block, in: bytes, from: start, cipher), of: $0) }
    }
  }

  /// Reads a whole pack in one request, and checks every byte of it.
  func contents(of pack: PackReference) async throws -> PackContents {
    try await read(path(of: pack), 0..<pack.size + 1) { bytes in
      guard bytes.readableBytes == pack.size else { throw FormatViolation("its size is not \(pack.size) bytes") }
      guard bytes.readableBytesView.starts(with: pack.header.bytes) else {
        throw FormatViolation("its header does not match the manifest")
      }
      let cipher: ObjectCipher = try cipher(of: pack)
      let index = try PackIndex(decoding: Self.open(pack.index, in: bytes, from: 0, cipher), at: pack.index.offset)
      return PackContents(
        index: index,
        entries: try index.runs.map { try EntryBlock.decode(Self.open($0.block, in: bytes, from: 0, cipher), of: $0) })
    }
  }

  func missing(_ path: String) -> BackupError {
    BackupError(.missing, "backup object \(bucket.name)\(path) is missing")
  }

  func failure(of path: String, _ cause: any Error) -> BackupError {
    let kind: BackupError.Kind = (cause as? FormatViolation)?.kind ?? .damaged
    let verdict: String = kind == .damaged ? "is damaged" : "cannot be read"
    return BackupError(kind, "backup object \(bucket.name)\(path) \(verdict): \("\(cause)".printable)")
  }

  private func cipher(of pack: PackReference) throws -> ObjectCipher {
    try ObjectCipher(header: pack.header.bytes, name: path(of: pack), keys: bucket.keys)
  }

  private static func open(_ block: BlockLocation, in bytes: ByteBuffer, from start: Int64, _ cipher: ObjectCipher)
    throws -> ByteBuffer
  {
    guard let sealed = bytes.getSlice(at: bytes.readerIndex + Int(block.offset) - Int(start), length: Int(block.length))
    else {
      throw FormatViolation("it ends before byte \(block.range.upperBound)")
    }
    return try cipher.open(sealed, at: block.offset)
  }

  private func read<Value: Sendable>(
    _ path: String, _ range: Range<Int64>, decode: @escaping @Sendable (ByteBuffer) throws -> Value
  ) async throws -> Value {
    let bytes: ByteBuffer
    do {
      bytes = try await bucket.store.read(bucket.prefix + path, range: range)
    } catch {
      throw (error as? ObjectStoreError)?.kind == .notFound ? missing(path) : error
    }
    return try await Self.threads.runIfActive {
      do { return try decode(bytes) } catch { throw failure(of: path, error) }
    }
  }
}

struct PackContents: Sendable {
  let index: PackIndex
  /// One list for each run of the index.
  let entries: [LogEntries]
}
