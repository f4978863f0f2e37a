import Glibc

/// Lists one page of the files or uploads below a root, in byte order of their paths. It blocks.
struct DirectoryWalk {
  enum Entry {
    case object(StoredObject)
    case upload(UnfinishedUpload)
  }

  private static let hugeDirectory: Int = 2000

  let root: String
  let prefix: String
  /// The relative path of the last item of the previous page.
  let marker: String?
  let pageSize: Int

  func page<Item>(of select: (Entry) -> Item?) throws -> ObjectPage<Item> {
    var page: ObjectPage<Item> = ObjectPage(items: [], next: nil)
    try visit(ObjectKey.segments(of: prefix).dropLast().map { $0 + "/" }.joined(), select, into: &page)
    return page
  }

  /// - Parameter directory: relative, and either empty or ending with a slash.
  private func visit<Item>(_ directory: String, _ select: (Entry) -> Item?, into page: inout ObjectPage<Item>) throws {
    let entries: [(path: String, entry: Entry?)] = try entries(in: directory)
    // Each page inspects the rest of the directory, so the pages of a huge one, as in a backup, must be few.
    let limit: Int = entries.count > Self.hugeDirectory ? max(pageSize, entries.count / 2) : pageSize
    for (path, entry) in entries where page.next == nil {
      if let entry {
        guard isAfterMarker(path), let item = select(entry) else { continue }
        page.items.append(item)
        if page.items.count >= limit { page.next = path }
      } else if isUnfinished(path) {
        try visit(path, select, into: &page)
      }
    }
  }

  /// A subdirectory has no entry, and its path ends with a slash.
  private func entries(in directory: String) throws -> [(path: String, entry: Entry?)] {
    // Anything can be deleted during the walk.
    let names: [String] = try Files.ignoring(ENOENT, ENOTDIR) { try Files.names(in: "\(root)/\(directory)") } ?? []
    var entries: [(path: String, entry: Entry?)] = []
    for name in names {
      let path: String = directory + name
      if name.utf8.first == UInt8(ascii: ".") {
        guard let upload = DirectoryLayout.upload(named: name, in: directory), matches(upload.upload.key) else {
          continue
        }
        entries.append((path, .upload(upload)))
      } else if matches(path), path != "lost+found", isUnfinished(path),
        let status = try Files.ignoring(ENOENT, body: { try Files.status("\(root)/\(path)") })
      {
        let object: StoredObject = StoredObject(key: path, size: Int64(status.st_size), modifiedMs: status.modifiedMs)
        entries.append(status.isDirectory ? (path + "/", nil) : (path, .object(object)))
      }
    }
    return entries.sorted { $0.path.utf8.lexicographicallyPrecedes($1.path.utf8) }
  }

  private func matches(_ key: String) -> Bool { key.utf8.starts(with: prefix.utf8) }

  /// False if earlier pages have passed the path, whether it is a file or a directory.
  private func isUnfinished(_ path: String) -> Bool {
    isAfterMarker(path) || marker?.utf8.starts(with: path.utf8) == true
  }

  private func isAfterMarker(_ path: String) -> Bool { marker?.utf8.lexicographicallyPrecedes(path.utf8) ?? true }
}
