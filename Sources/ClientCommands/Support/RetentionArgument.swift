import Catalog
import Commands
import Inputs
import MeshOperations

/// Limits of time and size as pulsar-admin takes them: a number with or without a unit, or -1 for no limit.
enum RetentionArgument {
  /// Whole minutes, no less than was asked for; a number without a unit is seconds.
  static func minutes(_ text: String) throws -> Int64 {
    do { return try RetentionPolicies.minutes(reading: text) } catch { throw ValidationError(error.description) }
  }

  /// Seconds; a number without a unit is seconds.
  static func seconds(_ text: String) throws -> Int64 {
    guard text.trimmed != "-1" else { return -1 }
    return try Arguments.read("time", text) { text throws(InputError) in try RelativeTime(reading: text).seconds }
  }

  /// Whole MiB, no less than was asked for; a number without a unit is bytes.
  static func mebibytes(_ text: String) throws -> Int64 {
    let bytes = try bytes(text)
    guard bytes <= 0 || bytes >= 1 << 20 else {
      throw ValidationError("`\(text)` is less than a MiB, and retention is measured in MiB; use 1M, or 0 for none")
    }
    return bytes <= 0 ? bytes : RetentionPolicies.mebibytes(ofBytes: bytes)
  }

  /// Bytes; a number without a unit is bytes.
  static func bytes(_ text: String) throws -> Int64 {
    try text.trimmed == "-1" ? -1 : Arguments.read("size", text, SizeText.read)
  }
}
