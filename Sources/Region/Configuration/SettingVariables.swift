import FoundationEssentials
import Inputs

/// The settings among environment variables, named as in Pulsar's images: `KEY` or `PULSAR_PREFIX_KEY`.
///
/// A plain `KEY` counts only where it is asked for, as the image does: on a host, `dataDirectory` or `logLevel` may belong to a script.
package struct SettingVariables: Sendable {
  struct Variable: Sendable {
    let name: String
    let key: String
    let text: String
  }

  package static let none: SettingVariables = SettingVariables()

  private static let prefix: String = "PULSAR_PREFIX_"
  private static let switchName: String = "MERIDIAN_SETTINGS_FROM_ENV"

  /// Sorted by name. A setting that has a prefixed variable has no plain one.
  let all: [Variable]

  private init() { all = [] }

  /// Those of this process.
  package static func ofProcess() throws -> SettingVariables {
    try SettingVariables(ProcessInfo.processInfo.environment)
  }

  /// - Parameter otherKeys: keys that no configuration file has, and that need no prefix either.
  init(_ environment: [String: String], otherKeys: Set<String> = []) throws {
    let choice: String = String((environment[Self.switchName] ?? "").trimmed)
    guard try choice.isEmpty || InputError.naming(Self.switchName, choice, BooleanText.read) else {
      all = []
      return
    }
    var prefixed: [Variable] = []
    var plain: [Variable] = []
    for (name, text) in environment.sorted(by: { $0.key < $1.key }) {
      if name.hasPrefix(Self.prefix) {
        prefixed.append(Variable(name: name, key: String(name.dropFirst(Self.prefix.count)), text: text))
      } else if !choice.isEmpty, Self.isCamelCase(name),
        otherKeys.contains(name) || KeyClassification.all.contains(name)
      {
        plain.append(Variable(name: name, key: name, text: text))
      }
    }
    let taken: Set<String> = Set(prefixed.map { Self.setting(of: $0.key) })
    all = prefixed + plain.filter { !taken.contains(Self.setting(of: $0.key)) }
    // Bytes that are not UTF-8 have become U+FFFD by now, which would be another password or path.
    if let damaged = all.first(where: { $0.text.unicodeScalars.contains("\u{FFFD}") }) {
      throw InputError("the value is not valid UTF-8").at(damaged.place)
    }
  }

  /// For the log, which must not have the values.
  package var names: [String] { all.map(\.name) }

  /// A file's texts with the variables in place of the same settings, under whichever name the file has them.
  func overriding(_ texts: [String: String]) -> [String: String] {
    let taken: Set<String> = Set(all.map { Self.setting(of: $0.key) })
    var result: [String: String] = texts.filter { !taken.contains(Self.setting(of: $0.key)) }
    for variable in all { result[variable.key] = variable.text }
    return result
  }

  /// The error with the place of a key's text: its variable, or else the key in the file.
  func locate(_ error: InputError, key: String, path: String) -> InputError {
    variable(key).map { error.at($0.place) } ?? error.at(key).at(path)
  }

  func variable(_ key: String) -> Variable? { all.first { $0.key == key } }

  private static func setting(of key: String) -> String { KeyClassification.otherNames[key] ?? key }

  /// Other programs own the names that are all in upper or all in lower case.
  private static func isCamelCase(_ name: String) -> Bool {
    name.contains(where: \.isUppercase) && name.contains(where: \.isLowercase)
  }
}

extension SettingVariables.Variable {
  /// How an error names it.
  var place: String { "environment variable \(name)" }
}
