import CLinux
import Glibc

/// What the machine gives this process.
public enum System {
  /// The number of processors that the process may use: those it may run on, and no more than its container's share.
  public static let coreCount: Int = {
    let cores = Int(meridian_allowed_cores())
    return max(1, min(cores, containerShare() ?? cores))
  }()

  /// The bytes of memory that the machine has, or its container allows.
  public static let memoryLimit: Int = {
    let limits = ["/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes"].compactMap {
      Int(text($0).prefix { $0 != "\n" })
    }
    return limits.reduce(sysconf(CInt(_SC_PHYS_PAGES)) * sysconf(CInt(_SC_PAGESIZE)), min)
  }()

  /// The processor time that all threads of the process have used.
  public static var processorTime: TimeAmount {
    var time = timespec()
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
    return .nanoseconds(Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec))
  }

  /// The smallest quota of processor time of the control groups that the process is in, in whole processors.
  private static func containerShare() -> Int? {
    var shares: [Int] = []
    for line in text("/proc/self/cgroup").split(separator: "\n") {
      let parts = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
      guard parts.count == 3 else { continue }
      let isUnified = parts[1].isEmpty
      guard isUnified || parts[1].split(separator: ",").contains("cpu") else { continue }
      var path = parts[2]
      while true {
        shares += [isUnified ? unifiedShare(path) : olderShare(path)].compactMap(\.self)
        guard let slash = path.lastIndex(of: "/"), path != "/" else { break }
        path = slash == path.startIndex ? "/" : path[..<slash]
      }
    }
    return shares.min()
  }

  private static func unifiedShare(_ group: Substring) -> Int? {
    let words = text("/sys/fs/cgroup\(group)/cpu.max").split { $0 == " " || $0 == "\n" }
    guard words.count == 2 else { return nil }
    return share(quota: words[0], period: words[1])
  }

  private static func olderShare(_ group: Substring) -> Int? {
    let folder = "/sys/fs/cgroup/cpu\(group)"
    return share(
      quota: text("\(folder)/cpu.cfs_quota_us").prefix { $0 != "\n" },
      period: text("\(folder)/cpu.cfs_period_us").prefix { $0 != "\n" })
  }

  static func share(quota: Substring, period: Substring) -> Int? {
    guard let quota = Int(quota), let period = Int(period), quota > 0, period > 0 else { return nil }
    return (quota - 1) / period + 1
  }

  /// The first 4 KiB of a file; nothing if it cannot be read.
  static func text(_ path: String) -> String {
    let file = open(path, O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { return "" }
    defer { close(file) }
    var bytes = [UInt8](repeating: 0, count: 4096)
    let count = read(file, &bytes, bytes.count)
    return String(decoding: bytes.prefix(max(0, count)), as: UTF8.self)
  }
}
