import EventLoops
import MetadataStore

/// What ties directories and a bookie's name together: the same random instance in every directory and in metadata.
///
/// A bookie whose disk was wiped, or which was given another's disk, would answer "no such entry" for entries that it had
/// acknowledged, and recovery would cut ledgers short. So it refuses to start.
struct Cookie: Equatable {
  static let fileName = "bookie-cookie"

  var bookieID: String
  var instance: String
  /// "journal" ("journal 1 of 2" if there are several), or "ledgers 1 of 2".
  var role: String
  /// Whether the journal in this directory may name entries that bypassed it and are not in the index yet.
  var isBypassed: Bool = false

  /// Follows the role while `isBypassed`. A release that would skip those entries finds a wrong role, prints it and refuses to
  /// start.
  private static let bypassNote: String =
    " (only Meridian 0.3.0 or later can replay it: start that release, and stop it with SIGTERM)"

  var encoded: [UInt8] {
    let note: String = isBypassed ? Self.bypassNote : ""
    return Array("meridian bookie 1\nid: \(bookieID)\ninstance: \(instance)\nrole: \(role)\(note)\n".utf8)
  }

  init(bookieID: String, instance: String, role: String) {
    self.bookieID = bookieID
    self.instance = instance
    self.role = role
  }

  init?(encoded bytes: [UInt8]) {
    let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
    guard lines.count == 4, lines[0] == "meridian bookie 1" else { return nil }
    let values = zip(lines.dropFirst(), ["id: ", "instance: ", "role: "]).compactMap { line, name in
      line.hasPrefix(name) ? String(line.dropFirst(name.count)) : nil
    }
    guard values.count == 3 else { return nil }
    self.init(bookieID: values[0], instance: values[1], role: values[2])
    isBypassed = role.hasSuffix(Self.bypassNote)
    if isBypassed { role.removeLast(Self.bypassNote.count) }
  }

  /// Changes `isBypassed` of a directory's cookie, durably. No release starts on a directory without one. Blocks.
  static func setBypassed(_ isBypassed: Bool, in directory: String, files: any StorageFiles) throws(BookieError) {
    let path: String = directory + "/" + fileName
    guard let bytes = try files.read(path) else { return }
    guard var cookie = Cookie(encoded: bytes) else {
      throw .damaged(path: path, "the file is not a valid bookie cookie")
    }
    // An earlier attempt may have failed after it renamed the file.
    guard cookie.isBypassed != isBypassed else { return isBypassed ? try files.syncDirectory(directory) : () }
    cookie.isBypassed = isBypassed
    try files.replace(directory, fileName, with: cookie.encoded)
  }
}

/// Checks the cookies at start, and writes them on the very first one.
struct Identity {
  /// The role in the metadata's cookie after `meridian bookie replace`. Release 0.3.0 ignores that field.
  private static let replacedRole: String = "replaced"

  private let configuration: BookieConfiguration
  let files: any StorageFiles

  init(_ configuration: BookieConfiguration) {
    self.configuration = configuration
    files = configuration.environment.files
  }

  private var key: String { "/bookies/cookies/\(configuration.bookieID)" }
  /// The file by which an operator says that the former metadata are lost, and that the bookie belongs to these.
  private var consent: String { configuration.indexDirectory + "/accept-metadata" }

  var directories: [(path: String, role: String)] {
    let count = configuration.ledgerDirectories.count
    let journals = configuration.journalDirectories
    return journals.enumerated().map {
      ($1, journals.count == 1 ? "journal" : "journal \($0 + 1) of \(journals.count)")
    }
      + configuration.ledgerDirectories.enumerated().map { ($1, "ledgers \($0 + 1) of \(count)") }
  }

  /// Returns when directories and metadata agree; throws a clear sentence if they do not.
  func verify(metadata: any MetadataStore) async throws {
    try verifyConfiguration()
    var stored = try await metadata.get(key).flatMap { Cookie(encoded: $0.value) }
    if stored == nil, let cookie = try await blocking({ try self.acceptedCookie() }) {
      try await register(cookie, metadata)
      try await blocking { try self.files.remove(self.consent) }
      stored = cookie
    }
    if let stored, stored.role == Self.replacedRole { return try await replace(stored, metadata) }
    guard try await blocking({ [stored] in try self.isFirstStart(stored: stored) }) else { return }
    let instance = String(Chance.number(in: 1...UInt64.max), radix: 16)
    let cookie = try await blocking { try self.create(instance: instance) }
    try await register(cookie, metadata)
  }

  /// Starts on empty directories, in limbo: the bookie denies no entry and treats every ledger as fenced, until auto-recovery has
  /// restored its replicas. The metadata changes last, so an interrupted start is repeated from the beginning.
  private func replace(_ stored: Cookie, _ metadata: any MetadataStore) async throws {
    let id: String = configuration.bookieID
    if try await blocking({ try self.readDirectories().allSatisfy { $0.cookie?.instance == stored.instance } }) {
      // The old disks are back.
      _ = try await blocking { try self.isFirstStart(stored: stored) }
      try await metadata.put(key, Cookie(bookieID: id, instance: stored.instance, role: "metadata").encoded)
      return
    }
    let instance: String = String(Chance.number(in: 1...UInt64.max), radix: 16)
    let cookie: Cookie = try await blocking {
      guard try self.isUnused(), try self.isFirstStart(stored: nil) else {
        throw BookieError.identity(
          "Bookie \(id) is being replaced, but some of its directories hold data: empty all of "
            + self.directories.map(\.path).joined(separator: ", ") + ".")
      }
      let cookie: Cookie = try self.create(instance: instance)
      let index: LocationIndex = try LocationIndex(path: self.configuration.indexPath, files: self.files)
      defer { index.close() }
      let batch = LocationIndex.Batch()
      index.put(UnknownLedgers(limbo: .through(.max), fencedThrough: .max), batch)
      try index.write(batch)
      try self.files.syncDirectory(self.configuration.indexDirectory)
      return cookie
    }
    // Keeps `ok-to-stop` from counting its replicas before the bookie has reported its limbo.
    try await metadata.put("/bookies/limbo/\(id)", Array(Self.replacedRole.utf8))
    try await metadata.put(key, cookie.encoded)
  }

  private func verifyConfiguration() throws(BookieError) {
    let id = configuration.bookieID
    guard !id.isEmpty, !id.contains(where: { $0 == "/" || $0.isNewline }) else {
      throw BookieError.configuration("Invalid bookie id \"\(id)\": expected a non-empty name without slashes.")
    }
    guard !configuration.ledgerDirectories.isEmpty else {
      throw BookieError.configuration("Bookie \(id) has no ledger directory; configure at least one.")
    }
    guard !configuration.journalDirectories.isEmpty else {
      throw BookieError.configuration("Bookie \(id) has no journal directory; configure at least one.")
    }
    guard Set(directories.map(\.path)).count == directories.count else {
      throw BookieError.configuration(
        "Bookie \(id) uses a directory twice; every journal and ledger directory must be distinct.")
    }
  }

  /// The cookie for metadata that do not know the bookie, if an operator wants them to. Blocks.
  private func acceptedCookie() throws(BookieError) -> Cookie? {
    guard try files.exists(consent), let known = try readDirectories().compactMap(\.cookie).first else { return nil }
    let cookie = Cookie(bookieID: configuration.bookieID, instance: known.instance, role: "metadata")
    _ = try isFirstStart(stored: cookie)
    return cookie
  }

  /// Whether the directories are to be made this bookie's, which the cluster does not know yet; false if they are its own
  /// already. Throws if they are neither. Blocks.
  /// - Parameter stored: the bookie's cookie in metadata.
  func isFirstStart(stored: Cookie?) throws(BookieError) -> Bool {
    let id = configuration.bookieID
    let found = try readDirectories()
    guard let first = found.first(where: { $0.cookie != nil }), let known = first.cookie else {
      guard stored == nil else {
        throw BookieError.identity(
          "Bookie \(id) is known to the cluster, but its directories are empty (\(found.map(\.path).joined(separator: ", "))): "
            + "mount the right disks, or, if the data is lost, run `meridian bookie replace \(id)`.")
      }
      guard let strange = found.first(where: { !$0.isEmpty }) else { return true }
      throw BookieError.identity(
        "\(strange.path) contains files but no cookie for bookie \(id): point the bookie at empty directories or at the ones that it used before."
      )
    }
    if stored == nil, found.allSatisfy({ $0.cookie == nil || $0.cookie?.bookieID == id }), try isUnused() {
      // The very first start ended half-way: nothing was ever stored, and the cluster knows nothing yet.
      return true
    }
    for directory in found {
      guard let cookie = directory.cookie else {
        throw BookieError.identity(
          "\(directory.path) has no cookie, although \(first.path) belongs to bookie \(known.bookieID): mount the "
            + "right disk; an empty disk must not replace lost data. If the disk is lost, empty all directories and run "
            + "`meridian bookie replace \(id)`.")
      }
      guard cookie.bookieID == id, cookie.instance == known.instance, cookie.role == directory.role else {
        throw BookieError.identity(
          "\(directory.path) is \"\(cookie.role)\" of bookie \(cookie.bookieID) (instance \(cookie.instance)), "
            + "not \"\(directory.role)\" of bookie \(id) (instance \(known.instance)): point each bookie at its own directories."
        )
      }
    }
    guard let stored else {
      throw BookieError.identity(
        "Bookie \(id) has data in its directories but is not registered in the metadata store: check that this is the "
          + "right metadata store. If the original store is permanently lost, create the file \(consent) and start "
          + "again: the bookie keeps its ledgers, and `meridian ledgers orphaned` lists them.")
    }
    guard stored.instance == known.instance else {
      throw BookieError.identity(
        "Bookie \(id) is registered as instance \(stored.instance), but its directories belong to instance "
          + "\(known.instance): they come from another cluster or an earlier incarnation of the bookie; mount the "
          + "right disks.")
    }
    return false
  }

  /// Makes the directories this bookie's. Returns the cookie for the metadata. Blocks.
  func create(instance: String) throws(BookieError) -> Cookie {
    let marks = [JournalMark](repeating: JournalMark(), count: configuration.journalDirectories.count)
    try CheckpointFile.write(marks, configuration: configuration)
    for (path, role) in directories {
      let cookie = Cookie(bookieID: configuration.bookieID, instance: instance, role: role)
      try files.replace(path, Cookie.fileName, with: cookie.encoded)
    }
    return Cookie(bookieID: configuration.bookieID, instance: instance, role: "metadata")
  }

  private func register(_ cookie: Cookie, _ metadata: any MetadataStore) async throws {
    try await metadata.put(key, cookie.encoded, expected: .absent)
  }

  private struct Found: Sendable {
    var path: String
    var role: String
    var cookie: Cookie?
    var isEmpty: Bool
  }

  private func readDirectories() throws(BookieError) -> [Found] {
    var found: [Found] = []
    for (path, role) in directories {
      try files.createDirectory(path)
      let names = try files.list(path).filter { $0 != "lost+found" && !$0.hasSuffix(".tmp") && $0 != "lastMark" }
      let bytes = try files.read(path + "/" + Cookie.fileName)
      let cookie = bytes.flatMap { Cookie(encoded: $0) }
      if bytes != nil && cookie == nil {
        throw .damaged(path: path + "/" + Cookie.fileName, "the file is not a valid bookie cookie")
      }
      found.append(Found(path: path, role: role, cookie: cookie, isEmpty: names.isEmpty))
    }
    return found
  }

  /// Whether nothing was ever stored in the directories.
  private func isUnused() throws(BookieError) -> Bool {
    for (path, _) in directories {
      let names = try files.list(path)
      if names.contains(where: { $0.hasSuffix(".log") || $0.hasSuffix(".journal") }) { return false }
    }
    return true
  }
}

/// Runs disk work on a thread of its own.
func blocking<R: Sendable>(_ body: @escaping @Sendable () throws -> R) async throws -> R {
  if VirtualProcess.current != nil { return try body() }
  return try await withCheckedThrowingContinuation { continuation in
    _ = WorkerThread(name: "bookie-start") { continuation.resume(with: Result { try body() }) }
  }
}
