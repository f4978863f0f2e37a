import EventLoops
import MetadataStore
import Telemetry

/// Keeps the bookie in the list of available ones as long as it lives, and says there whether it takes writes:
/// `{"host":"...","port":n}`, with `"readOnly":true` and the `problem` if not; also its failure domain (`networkLocation`) and how
/// full its fullest ledger disk is (`freeDiskBytes`, `totalDiskBytes`), by which clients choose among bookies.
final class Registration: Sendable {
  private let configuration: BookieConfiguration
  private let port: Int
  private let key: LeasedKey
  /// What the list says; nil while that is not sure.
  private let told: NIOLockedValueBox<String?>

  /// Registers, and registers again whenever the lease ends. Throws if the first time fails.
  init(
    configuration: BookieConfiguration, port: Int, problem: String?, metadata: any MetadataStore,
    eventLoop: any EventLoop, logger: Logger
  ) async throws {
    self.configuration = configuration
    self.port = port
    let value = try await Self.value(configuration, port, problem)
    told = NIOLockedValueBox(value)
    key = LeasedKey(
      "/bookies/available/\(configuration.bookieID)", value: Array(value.utf8), .replacing,
      ttl: configuration.registrationTTL, in: metadata)
    try await key.take()
    key.keep(on: eventLoop, logger: logger)
  }

  private static func value(_ configuration: BookieConfiguration, _ port: Int, _ problem: String?) async throws
    -> String
  {
    var text = "{\"host\":\"\(Self.escaped(configuration.host))\",\"port\":\(port)"
    if let httpPort = configuration.httpPort { text += ",\"httpPort\":\(httpPort)" }
    if let location = configuration.networkLocation { text += ",\"networkLocation\":\"\(Self.escaped(location))\"" }
    let directories = configuration.ledgerDirectories
    let disks = try await blocking { directories.compactMap { try? configuration.environment.files.space($0) } }
    if let disk = disks.min(by: { $0.free < $1.free }) {
      // In hundredths of the disk: not every entry is worth telling everybody.
      let step = max(1, disk.total / 100)
      text += ",\"freeDiskBytes\":\(disk.free / step * step),\"totalDiskBytes\":\(disk.total / step * step)"
      if configuration.diskUsageThreshold != 0.95 { text += ",\"diskUsageLimit\":\(configuration.diskUsageThreshold)" }
    }
    return text + (problem.map { ",\"problem\":\"\(Self.escaped($0))\",\"readOnly\":true}" } ?? "}")
  }

  /// Says whether the bookie takes writes, and how full its disks are, if either has changed.
  /// - Parameter problem: why it does not; nil: it does.
  func update(problem: String?) async throws {
    let now = try await Self.value(configuration, port, problem)
    guard now != told.withLockedValue({ $0 }) else { return }
    told.withLockedValue { $0 = nil }
    try await key.update(Array(now.utf8))
    told.withLockedValue { $0 = now }
  }

  /// Takes the bookie off the list.
  func end() async {
    await key.release()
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
