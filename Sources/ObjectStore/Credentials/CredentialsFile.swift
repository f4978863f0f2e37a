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
      } else if section == profile, let sign = line.firstIndex(where: { $0 == "=" || $0 == ":" }) {
        var name: Substring = line[..<sign].trimmed
        if name.hasPrefix("export ") { name = name.dropFirst(7).trimmed }
        values[name.lowercased()] = value(in: line[sign...].dropFirst().trimmed)
      }
    }
    return values
  }

  /// Removes enclosing quotes, and a comment that follows a space.
  private static func value(in text: Substring) -> String {
    if let quote = text.first, quote == "\"" || quote == "'", let end = text.dropFirst().firstIndex(of: quote) {
      return String(text[..<end].dropFirst())
    }
    let comment: Substring.Index? = zip(text.indices, text.dropFirst()).first { index, next in
      text[index].isWhitespace && (next == "#" || next == ";")
    }?.0
    return String(text[..<(comment ?? text.endIndex)].trimmed)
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
