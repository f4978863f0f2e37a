import Bytes
import EventLoops
import Glibc

/// Keeps objects and uploads as files. Its methods block, and several processes can use the same root.
///
/// The object `a/b` is the file `a/b`. An upload of it is the directory `a/.ID.b`, with a file for each part. Temporary
/// files exist only inside an upload, so aborting the listed uploads removes everything that a crash leaves.
struct DirectoryLayout: Sendable {
  let root: String

  static func upload(named name: String, in directory: String) -> UnfinishedUpload? {
    let fields: [String] = name.utf8.split(separator: UInt8(ascii: "."), maxSplits: 1).map {
      String(decoding: $0, as: UTF8.self)
    }
    guard fields.count == 2, let id = UploadID(fields[0]) else { return nil }
    return UnfinishedUpload(upload: MultipartUpload(key: directory + fields[1], id: id.text), startedMs: id.startedMs)
  }

  func createRoot() throws {
    var missing: [String] = []
    var path: String = root
    while try Files.ignoring(ENOENT, body: { try Files.status(path) }) == nil {
      missing.append(path)
      path = Files.parent(of: path)
    }
    for directory in missing.reversed() { try Files.makeDirectory(directory) }
  }

  func put(_ key: String, _ bytes: ByteBuffer) throws {
    let upload: MultipartUpload = try begin(key)
    // An upload that remains is listed, and aborted later.
    defer { try? abort(upload) }
    try Files.replace(path(of: key), staging: path(of: upload)) { try $0(bytes) }
  }

  func read(_ key: String, range: Range<Int64>) throws -> ByteBuffer { try Files.read(path(of: key), range: range) }

  func size(of key: String) throws -> Int64 {
    let status: stat = try Files.status(path(of: key))
    guard !status.isDirectory else { throw SystemError(EISDIR, "read \(path(of: key))") }
    return Int64(status.st_size)
  }

  func delete(_ key: String) throws {
    try Files.ignoring(ENOENT, ENOTDIR, EISDIR) {
      try Files.call("delete \(path(of: key))") { unlink(path(of: key)) }
      try Files.syncDirectory(Files.parent(of: path(of: key)))
    }
    removeEmptyParents(of: key)
  }

  func begin(_ key: String) throws -> MultipartUpload {
    let upload: MultipartUpload = MultipartUpload(key: key, id: UploadID().text)
    let directories: [String] = try parents(of: key) + [path(of: upload)]
    // A concurrent deletion can remove a parent while it is still empty.
    for _ in 0..<100 where try Files.ignoring(ENOENT, body: { try directories.forEach(Files.makeDirectory) }) != nil {
      return upload
    }
    throw ObjectStoreError(.unavailable, "the directory was removed while it was being created")
  }

  func write(part number: Int, of upload: MultipartUpload, _ bytes: ByteBuffer) throws -> UploadedPart {
    let directory: String = try path(of: upload)
    try Files.replace("\(directory)/\(number)", staging: directory) { try $0(bytes) }
    return UploadedPart(number: number, size: Int64(bytes.readableBytes), tag: "\(number)")
  }

  func parts(of upload: MultipartUpload) throws -> [UploadedPart] {
    let directory: String = try path(of: upload)
    return try Files.names(in: directory).compactMap { Int($0) }.sorted().map {
      UploadedPart(number: $0, size: Int64(try Files.status("\(directory)/\($0)").st_size), tag: "\($0)")
    }
  }

  func complete(_ upload: MultipartUpload, parts wanted: [UploadedPart]) throws {
    let directory: String = try path(of: upload)
    let stored: Set<UploadedPart> = Set(try parts(of: upload))
    if let missing = wanted.first(where: { !stored.contains($0) }) {
      throw ObjectStoreError(.invalid, "the upload has no part \(missing.number) of \(missing.size) bytes")
    }
    try Files.replace(path(of: upload.key), staging: directory) { write in
      for part in wanted { try Files.copy("\(directory)/\(part.number)", size: part.size, to: write) }
    }
    try abort(upload)
  }

  func abort(_ upload: MultipartUpload) throws {
    try Files.ignoring(ENOENT, ENOTDIR) {
      let directory: String = try path(of: upload)
      for name in try Files.names(in: directory) {
        try Files.ignoring(ENOENT) { try Files.call("delete \(directory)/\(name)") { unlink("\(directory)/\(name)") } }
      }
      try Files.call("delete \(directory)") { rmdir(directory) }
    }
    removeEmptyParents(of: upload.key)
  }

  private func removeEmptyParents(of key: String) {
    for directory in parents(of: key).reversed() where rmdir(directory) != 0 && errno != ENOENT { return }
  }

  /// The directories between the root and an object, from the top down.
  private func parents(of key: String) -> [String] {
    ObjectKey.segments(of: key).dropLast().reduce(into: []) { $0.append("\($0.last ?? root)/\($1)") }
  }

  private func path(of key: String) -> String { "\(root)/\(key)" }

  private func path(of upload: MultipartUpload) throws -> String {
    guard UploadID(upload.id) != nil else { throw SystemError(ENOENT, "find the upload") }
    return "\(Files.parent(of: path(of: upload.key)))/.\(upload.id).\(ObjectKey.segments(of: upload.key).last ?? "")"
  }
}
