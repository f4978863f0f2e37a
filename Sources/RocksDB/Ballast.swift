import EventLoops

#if canImport(Glibc)
  import Glibc
#elseif canImport(Musl)
  import Musl
#else
  import Darwin
#endif

/// Space that a database sets aside while there is plenty. A full disk gets it back, piece by piece, so that the database can
/// be opened all the same, and that what people delete can be written down, however often the disk fills up again.
///
/// The databases of a standalone region share one reserve.
struct Ballast {
  /// It is set aside only where so many times as much is free.
  private static let plenty = 8
  /// What is given back at once, or several times that: systems count whole blocks.
  private static let piece = 64 << 10
  /// From the opening of the database to the first attempt.
  static let delaySeconds = 0.25

  private let directory: String
  private let size: Int
  /// Where others keep theirs, which are taken when there is no more of this one.
  private let shared: [String]
  /// Whether the disk did not let it be set aside.
  private var isRefused = false
  /// Sets it aside for the first time.
  private var first: SystemThread?
  private let isAwaited = ConditionLock(value: false)

  init(directory: String, size: Int, shared: [String]) {
    self.directory = directory
    self.size = size
    self.shared = shared
  }

  /// Gives space back until `needed` bytes are free, or there is none to give. Returns what is free then.
  mutating func release(until needed: Int, free: Int) -> Int {
    settle()
    var free = free
    guard let disk = Self.status(directory)?.st_dev else { return free }
    for path in ([directory] + shared).map(Self.file) {
      while free < needed, let status = Self.status(path), status.st_dev == disk {
        isRefused = false
        let pieces = (needed - free + Self.piece - 1) / Self.piece
        let rest = Int(status.st_size) - pieces * Self.piece
        guard (rest > 0 ? truncate(path, off_t(rest)) : unlink(path)) == 0 else { break }
        free = RocksDatabase.freeBytes(directory) ?? free
      }
    }
    return free
  }

  /// As ``restore(free:)``, a moment after the database has begun to work: some file systems take longer for it than for all the
  /// rest of a start.
  mutating func restoreMeanwhile(free: Int) {
    first = SystemThread(name: "ballast") { [self] in
      if isAwaited.lock(whenValue: true, timeoutSeconds: Self.delaySeconds) { isAwaited.unlock() }
      // Of this thread alone.
      nice(10)
      var ballast = self
      ballast.restore(free: free)
    }
  }

  /// Waits for ``restoreMeanwhile(free:)``.
  mutating func settle() {
    guard let first = first.take() else { return }
    isAwaited.lock()
    isAwaited.unlock(withValue: true)
    first.join()
  }

  /// Sets the space aside if it is not, and if the disk has plenty.
  mutating func restore(free: Int) {
    guard first?.hasEnded != false else { return }
    let path = Self.file(directory)
    guard size > 0, free / Self.plenty > size, !isRefused, Int(Self.status(path)?.st_size ?? 0) < size else { return }
    let descriptor = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o644)
    guard descriptor >= 0 else { return isRefused = true }
    if posix_fallocate(descriptor, 0, off_t(size)) != 0 {
      isRefused = true
      unlink(path)
    }
    close(descriptor)
  }

  private static func file(_ directory: String) -> String { directory + "/ballast" }

  private static func status(_ path: String) -> stat? {
    var status = stat()
    return stat(path, &status) == 0 ? status : nil
  }
}
