import EventLoops
import Glibc

/// Processes of a local mesh: they outlive whoever started them.
enum MeshProcess {
  /// Starts a program that a Ctrl-C at the terminal does not reach.
  ///
  /// - Parameter log: file to which standard output and standard error are appended.
  /// - Returns: the process; nil if it has ended already.
  static func start(_ program: String, _ arguments: [String], log: String) throws -> ProcessIdentity? {
    // One variable would give all processes the same port or name, and a restart from another shell would change them.
    let child = try ChildProcess(
      program, arguments, environment: ["MERIDIAN_SETTINGS_FROM_ENV": "false"], output: .appending(log),
      error: .appending(log), hasOwnSession: true)
    do {
      return try ProcessIdentity.find(child.processID)
    } catch {
      // Nobody would know it later.
      child.send(SIGTERM)
      throw error
    }
  }

  /// Asks processes to end, and kills those that have not done so in time.
  ///
  /// - Returns: the names of those that were killed.
  @discardableResult
  static func stop(_ processes: [String: ProcessIdentity], within limit: Duration = .seconds(10)) async -> [String] {
    var killed: [String] = []
    // Brokers need bookies until they have ended, and both need etcd.
    for role in RegionPart.Role.allCases {
      let some = processes.filter { RegionPart.Role(of: $0.key) == role }
      // SIGTERM would make a region hand its namespaces over.
      for process in some.values { process.send(SIGINT) }
      let late = await remaining(of: some, after: limit)
      await kill(late)
      killed += late.keys.sorted()
    }
    return killed
  }

  /// Kills processes, and waits until they have gone: only then are their ports and locks free.
  static func kill(_ processes: [String: ProcessIdentity]) async {
    for process in processes.values { process.send(SIGKILL) }
    _ = await remaining(of: processes, after: .seconds(2))
  }

  /// What still runs when all have ended or the time is over.
  private static func remaining(
    of processes: [String: ProcessIdentity], after limit: Duration
  ) async -> [String: ProcessIdentity] {
    let deadline = ContinuousClock.now + limit
    while true {
      let running = processes.filter { $0.value.isRunning }
      if running.isEmpty || ContinuousClock.now >= deadline { return running }
      await pauseUnlessCancelled(for: .milliseconds(20))
    }
  }
}
