import CLinux
import Glibc

/// What this process has of the machine's memory, in bytes.
public struct ProcessMemory: Hashable, Sendable {
  /// All of it.
  public var resident: Int
  /// What is no file's: the heap, and the stacks.
  public var anonymous: Int
  /// What the program uses of the heap.
  public var used: Int

  /// What was freed and not given back to the system, roughly.
  public var held: Int { max(0, anonymous - used) }

  /// An amount of the given parts.
  public init(resident: Int, anonymous: Int, used: Int) {
    self.resident = resident
    self.anonymous = anonymous
    self.used = used
  }

  /// As it is now. Looks through all that is free: not for every message.
  public static func now() -> ProcessMemory {
    let pages = System.text("/proc/self/statm").split { $0 == " " || $0 == "\n" }.compactMap { Int($0) }
    let size = sysconf(CInt(_SC_PAGESIZE))
    let (resident, ofFiles) = pages.count > 2 ? (pages[1] * size, pages[2] * size) : (0, 0)
    return ProcessMemory(resident: resident, anonymous: resident - ofFiles, used: Int(meridian_heap_used()))
  }

  /// Gives back what is held. Other threads may wait for some milliseconds.
  public static func giveBack() { meridian_heap_trim() }

  /// Keeps freed memory for the next messages: new pages cost more than what is done with their bytes. Not for servers, since
  /// ``giveBack()`` does not reach all that is kept this way.
  public static func keepFreed() { meridian_heap_keep(32 << 20) }

  /// Returns each large block when it is freed. Otherwise every thread's arena keeps its own peak.
  package static func returnFreed() { meridian_heap_keep(256 << 10) }
}
