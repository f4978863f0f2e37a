import Backup
import Catalog
import Transport

extension BucketOptions {
  func openBucket() throws -> BackupBucket {
    let keys = try BackupKeys(file: keyFile.path)
    // The store would create a mistyped directory.
    let place: OffloadPlace = try location.place()
    guard try place.driver != .filesystem || PrivateFile.exists(place.container) else {
      throw BackupError(.missing, "found no backup in \(url): the directory does not exist")
    }
    return BackupBucket(store: try openStore(), prefix: location.prefix, keys: keys)
  }
}
