import Backup
import Catalog
import ClientCommands
import Commands
import EventLoops
import FoundationEssentials
import ObjectStore

/// How a command reaches a backup without a broker.
struct BucketOptions: ParsableArguments {
  @Argument(help: ArgumentHelp("URL of the backup: \(BackupLocation.forms).")) var url: String
  @Option(help: ArgumentHelp("File with the backup's keys.", valueName: "path")) var keyFile: PathArgument
  @Option(help: ArgumentHelp("URL of the object store, if it is not the provider's default.", valueName: "url"))
  var endpoint: String?
  @Option(help: ArgumentHelp("The provider's region of the bucket.", valueName: "name")) var bucketRegion: String?
  @Option(
    help: ArgumentHelp(
      "File with the store's credentials. By default they come from the environment, such as AWS_ACCESS_KEY_ID.",
      valueName: "path"))
  var credentialsFile: PathArgument?
  @Option(help: ArgumentHelp("CA certificates (PEM) that verify the object store.", valueName: "path"))
  var storeTrust: PathArgument?

  var location: BackupLocation {
    BackupLocation(url, endpoint: endpoint, bucketRegion: bucketRegion, credentialsFile: credentialsFile?.path)
  }

  func validate() throws {
    do { _ = try location.place() } catch { throw ValidationError("\(error)") }
  }

  /// The whole bucket or directory, to which the location's prefix still applies.
  func openStore() throws -> any ObjectStore {
    var store = ObjectStoreConfiguration(
      location: .init(try location.place()),
      credentials: credentialsFile.map { .file(path: $0.path, profile: nil) } ?? .environment)
    store.trustedCertificatesPath = storeTrust?.path
    return try store.open(on: MultiThreadedEventLoopGroup.singleton, environment: ProcessInfo.processInfo.environment)
  }
}
