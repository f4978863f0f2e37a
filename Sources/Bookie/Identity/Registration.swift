import EventLoops
import MetadataStore
import Telemetry

/// Keeps the bookie in the list of available ones as long as it lives, and says there whether it takes writes:
/// `{"host":"...","port":n}`, with `"readOnly":true` and the `problem` if not; also its failure domain (`networkLocation`) and how
/// full its fullest ledger disk is (`freeDiskBytes`, `totalDiskBytes`), by which clients choose among bookies.
final class Registration: Sendable {
  private struct State {
    var lease: MetadataLease
    /// Why it takes no writes; nil: it does.
    var problem: String?
    /// What the list says.
    var told = ""
  }

  private let configuration: BookieConfiguration
  private let port: Int
  private let metadata: any MetadataStore
  private let state: NIOLockedValueBox<State>
  private let task = NIOLockedValueBox<Task<Void, Never>?>(nil)
  private let logger: Logger

  /// Registers, and registers again whenever the lease ends. Throws if the first time fails.
  init(
    configuration: BookieConfiguration, port: Int, problem: String?, metadata: any MetadataStore,
    eventLoop: any EventLoop,
    logger: Logger
  ) async throws {
    self.configuration = configuration
    self.port = port
    self.metadata = metadata
    self.logger = logger
    let lease = try await metadata.grantLease(ttl: configuration.registrationTTL)
    state = NIOLockedValueBox(State(lease: lease, problem: problem))
    try await put(lease)
    let loop = Task(on: eventLoop) { [self] in await renew() }
    task.withLockedValue { $0 = loop }
  }

  private func put(_ lease: MetadataLease) async throws {
    let value = try await value(state.withLockedValue { $0.problem })
    try await metadata.put(
      "/bookies/available/\(configuration.bookieID)", Array(value.utf8), expected: .any, lease: lease)
    state.withLockedValue { $0.told = value }
  }

  private func value(_ problem: String?) async throws -> String {
    var text = "{\"host\":\"\(Self.escaped(configuration.host))\",\"port\":\(port)"
    if let httpPort = configuration.httpPort { text += ",\"httpPort\":\(httpPort)" }
    if let location = configuration.networkLocation { text += ",\"networkLocation\":\"\(Self.escaped(location))\"" }
    let directories = configuration.ledgerDirectories
    let disks = try await blocking { directories.compactMap { try? PosixFiles().space($0) } }
    if let disk = disks.min(by: { $0.free < $1.free }) {
      // In hundredths of the disk: not every entry is worth telling everybody.
      let step = max(1, disk.total / 100)
      text += ",\"freeDiskBytes\":\(disk.free / step * step),\"totalDiskBytes\":\(disk.total / step * step)"
    }
    return text + (problem.map { ",\"problem\":\"\(Self.escaped($0))\",\"readOnly\":true}" } ?? "}")
  }

  private func renew() async {
    while !Task.isCancelled {
      for await _ in state.withLockedValue({ $0.lease }).expired { break }
      if Task.isCancelled { break }
      logger.warning("The registration's lease has ended; registering again.")
      while !Task.isCancelled {
        do {
          let lease = try await metadata.grantLease(ttl: configuration.registrationTTL)
          try await put(lease)
          state.withLockedValue { $0.lease = lease }
          break
        } catch MetadataError.closed {
          return
        } catch {
          logger.warning("The bookie cannot be registered; trying again.", metadata: ["error": "\(error)"])
          try? await pause(for: .seconds(1))
        }
      }
    }
    try? await state.withLockedValue { $0.lease }.revoke()
  }

  /// Says whether the bookie takes writes, and how full its disks are, if either has changed.
  /// - Parameter problem: why it does not; nil: it does.
  func update(problem: String?) async throws {
    let now = try await value(problem)
    let (before, lease, told) = state.withLockedValue { state in
      defer { state.problem = problem }
      return (state.problem, state.lease, state.told)
    }
    guard now != told else { return }
    do {
      try await put(lease)
    } catch {
      state.withLockedValue { $0.problem = before }
      throw error
    }
  }

  /// Takes the bookie off the list.
  func end() async {
    let loop = task.withLockedValue { $0 }
    loop?.cancel()
    await loop?.value
  }

  /// A text in JSON. Names from files and the system's reasons may have line ends, with which nobody could read it.
  private static func escaped(_ text: String) -> String {
    var result = ""
    for letter in text.unicodeScalars {
      if letter.value < 0x20 {
        result += "\\u00" + (letter.value < 0x10 ? "0" : "") + String(letter.value, radix: 16)
      } else {
        if letter == "\"" || letter == "\\" { result += "\\" }
        result.unicodeScalars.append(letter)
      }
    }
    return result
  }
}
