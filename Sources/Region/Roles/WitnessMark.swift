import Inputs
import MetadataStore

/// Tells a witness's data directory from a region's.
///
/// A region that ran as a witness would vote without its messages, and the reverse would serve under a voter's name.
enum WitnessMark {
  private static let key: String = "/region/witness"

  /// Marks empty metadata. Throws if the metadata is a region's.
  static func claim(_ metadata: any MetadataStore, directory: String) async throws {
    guard try await metadata.get(key) == nil else { return }
    guard try await metadata.keys(prefix: "/", after: nil, limit: 1).isEmpty else {
      throw RegionError(
        "the data directory \(directory.shown) belongs to a region; start that with `meridian standalone`, or give the "
          + "witness another directory with --data")
    }
    try await metadata.put(key, Array("true".utf8))
  }

  static func requireAbsent(in metadata: any MetadataStore, directory: String) async throws {
    guard try await metadata.get(key) != nil else { return }
    throw RegionError(
      "the data directory \(directory.shown) belongs to a witness; start that with `meridian witness`, or give the "
        + "region another directory with --data")
  }
}
