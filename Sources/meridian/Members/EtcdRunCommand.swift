import ClientCommands
import Commands
import EtcdCluster
import FoundationEssentials
import Glibc
import Inputs
import Telemetry

/// `meridian etcd run`: decides how a member starts, and then becomes etcd.
struct EtcdRunCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "run", abstract: "Start an etcd member; with an empty data directory, it rejoins its cluster.",
    discussion: """
      Give etcd's flags after `--`, or as ETCD_ variables: at least --name, --data-dir, --initial-cluster and \
      --initial-advertise-peer-urls. An empty member waits until the others have a quorum, and then joins under a new \
      identity. Its certificates must also be valid as client certificates.
      Example: meridian etcd run --new-cluster -- --name a --data-dir ./a --initial-cluster a=http://localhost:2380 \
      --initial-advertise-peer-urls http://localhost:2380
      """)

  @Option(help: "Name or path of the etcd binary.") var program: String = "etcd"
  @Option(help: "Binary of etcd 3.4, which an existing cluster keeps using until --upgrade.") var previousProgram:
    String?
  @Flag(help: "Copy the data to DATA_DIR.before-upgrade, and use --program from now on; or MERIDIAN_ETCD_UPGRADE=true.")
  var upgrade: Bool = false
  @Flag(help: "Form a new cluster if a majority of the members is empty. Only for a first installation or a restore.")
  var newCluster: Bool = false
  @Option(help: ArgumentHelp("Act as with --new-cluster while this file does not exist.", valueName: "file"))
  var newClusterUnless: PathArgument?
  @Argument(help: "Flags for etcd.") var flags: [String] = []

  private var mayForm: Bool {
    newCluster || newClusterUnless.map { access($0.path, F_OK) != 0 && errno == ENOENT } == true
  }

  func run() async throws {
    let variable: String = "MERIDIAN_ETCD_UPGRADE"
    let upgrades: Bool =
      try upgrade || Arguments.read(variable, Arguments.environment(variable) ?? "false", BooleanText.read)
    let settings = try EtcdSettings(arguments: flags, environment: ProcessInfo.processInfo.environment)
    // Before anything changes, because an upgrade cannot be undone.
    let (current, previous): (String, String?) = try (Self.locate(program), previousProgram.map(Self.locate))
    let interrupt: Interrupt = .installForServer()
    let logger: Logger = try ServerLog.start("etcd", level: "info")
    let launcher = EtcdLauncher(settings, hasPrevious: previous != nil, upgrades: upgrades, logger: logger)
    var lastReason: String?
    while !interrupt.isSet {
      switch try await launcher.attempt(mayForm: mayForm) {
      case .start(let final, let usesPrevious):
        if !interrupt.isSet { try Self.execute(usesPrevious ? previous ?? current : current, final) }
      case .wait(let reason):
        if reason != lastReason {
          logger.warning("waiting to join the etcd cluster", metadata: ["reason": "\(reason)"])
        }
        lastReason = reason
        await interrupt.wait(atMost: .seconds(1))
      }
    }
  }

  private static func locate(_ program: String) throws -> String {
    let paths: [String] =
      program.contains("/")
      ? [program] : (Arguments.environment("PATH") ?? "/usr/bin").split(separator: ":").map { "\($0)/\(program)" }
    guard let path = paths.first(where: { access($0, X_OK) == 0 }) else {
      throw CommandFailure("program \(program.shown) not found")
    }
    return path
  }

  private static func execute(_ path: String, _ settings: EtcdSettings) throws {
    // The thread that runs this may block signals, and etcd would inherit that.
    var none = sigset_t()
    sigemptyset(&none)
    pthread_sigmask(SIG_SETMASK, &none, nil)
    fflush(nil)
    execve(
      path, ([path] + settings.arguments).map { strdup($0) } + [nil],
      settings.environment.map { strdup("\($0)=\($1)") } + [nil])
    throw CommandFailure("failed to run \(path): \(String(cString: strerror(errno)))")
  }
}
