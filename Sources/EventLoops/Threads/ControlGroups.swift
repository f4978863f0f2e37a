/// The limits that Linux control groups (version 1 or 2) put on this process.
///
/// A limit can be set on the process's own group or on any group above it. The smallest one applies.
struct ControlGroups {
  private let read: (String) -> String

  /// - Parameter read: returns the text of a file, or an empty string if it cannot be read.
  init(read: @escaping (String) -> String) { self.read = read }

  /// The CPU quota in cores, which can be a fraction. Nil if there is no quota.
  var cpuQuota: Double? {
    directories(of: "cpu").compactMap { directory, isUnified -> Double? in
      let values =
        isUnified
        ? words(directory + "/cpu.max")
        : words(directory + "/cpu.cfs_quota_us") + words(directory + "/cpu.cfs_period_us")
      guard values.count == 2, let quota = Int(values[0]), let period = Int(values[1]), quota > 0, period > 0
      else { return nil }
      return Double(quota) / Double(period)
    }.min()
  }

  /// The memory limit in bytes. Nil if there is no limit.
  var memoryLimit: Int? {
    directories(of: "memory").flatMap { directory, isUnified -> [Substring] in
      if isUnified { return words(directory + "/memory.max") + words(directory + "/memory.high") }
      // It includes the ancestors that a container cannot see.
      let inherited: ArraySlice<Substring> = words(directory + "/memory.stat").drop {
        $0 != "hierarchical_memory_limit"
      }
      return words(directory + "/memory.limit_in_bytes") + Array(inherited.dropFirst().prefix(1))
    }.compactMap { Int($0) }.filter { $0 > 0 }.min()
  }

  private func words(_ path: String) -> [Substring] { read(path).split { $0 == " " || $0 == "\n" } }

  /// The directories of the process's groups for a controller, and of all their ancestors.
  private func directories(of controller: Substring) -> [(path: String, isUnified: Bool)] {
    // A container can see its own group at the root, whatever path `/proc` gives.
    var found = [("/sys/fs/cgroup", true), ("/sys/fs/cgroup/\(controller)", false)]
    for line in read("/proc/self/cgroup").split(separator: "\n") {
      let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
      guard fields.count == 3 else { continue }
      let isUnified = fields[1].isEmpty
      guard isUnified || fields[1].split(separator: ",").contains(controller) else { continue }
      var path = found[isUnified ? 0 : 1].0
      for component in fields[2].split(separator: "/") {
        path += "/" + component
        found.append((path, isUnified))
      }
    }
    return found
  }
}
