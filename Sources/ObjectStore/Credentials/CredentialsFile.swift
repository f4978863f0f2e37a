import EventLoops
import Inputs

/// A file of `name = value` lines, optionally under `[profile]` headings, such as `~/.aws/credentials`.
enum CredentialsFile {
  /// Returns the profile's values by lowercase name. Lines before the first heading belong to the profile `default`.
  static func values(in text: String, profile: String) -> [String: String] {
    var values: [String: String] = [:]
    var section: Substring = "default"
    for line in text.split(whereSeparator: \.isNewline).map(\.trimmed) where line.first != "#" && line.first != ";" {
      if line.first == "[" {
        section = line.dropFirst().prefix { $0 != "]" }.trimmed
        if section.hasPrefix("profile ") { section = section.dropFirst(8).trimmed }
      } else if section == profile, let equals = line.firstIndex(of: "=") {
        values[line[..<equals].trimmed.lowercased()] = String(line[equals...].dropFirst().trimmed)
      }
    }
    return values
  }

  /// Reads a file off the event loops.
  static func read(_ path: String) async throws -> String {
    do {
      return try await NIOThreadPool.singleton.runIfActive { try TextFile.read(path) }
    } catch let error as InputError {
      throw ObjectStoreError(.denied, error.description)
    }
  }
}
