import FoundationEssentials
import Inputs
import YAML

/// Reads configuration files of processes: `key=value` lines as BookKeeper and Pulsar have them, JSON, or one YAML mapping of
/// plain values. What a file has is told by its content.
enum SettingsFile {
  /// The settings in the file, by name.
  static func load(_ path: String) throws -> [String: String] {
    try read(try TextFile.read(path), path)
  }

  /// The settings in the text of a file, by name.
  static func read(_ text: String, _ path: String) throws -> [String: String] {
    let plain = JSONText.withoutComments(Array(text.utf8))
    let start = plain.lazy.filter { $0 > 0x20 }.prefix(2)
    // `{key: value}` is YAML.
    if start.elementsEqual("{\"".utf8) || start.elementsEqual("{}".utf8) {
      return try json(String(decoding: plain, as: UTF8.self), path)
    }
    // `key: value` can be both, and the rest of the file tells no more than its name.
    let isNamedSo = [".conf", ".properties"].contains { path.lowercased().hasSuffix($0) }
    let isYAML = isNamedSo ? text.trimmed.first == "{" : !PropertiesText.isForm(of: text)
    return isYAML ? try yaml(text, path) : try lines(text, path)
  }

  static func lines(_ text: String, _ path: String) throws(InputError) -> [String: String] {
    var settings: [String: String] = [:]
    do throws(InputError) {
      var previous: PropertiesText.Setting?
      for setting in try PropertiesText.read(text) {
        // The rest of a wrapped secret reads as a key, and the error for an unknown key would print it.
        if let previous, PropertiesText.mayHoldSecret(previous.key),
          KeyClassification.use(of: setting.key, by: .standalone) == nil,
          Spelling.word(like: setting.key, in: KeyClassification.all.sorted()) == nil,
          KeyClassification.all.contains(previous.key), previous.line + 1 == setting.line
        {
          throw PropertiesText.wrapped("unknown key", after: previous.key).at("line \(setting.line)")
        }
        settings[setting.key] = setting.value
        previous = setting
      }
    } catch {
      throw error.at(path)
    }
    return settings
  }

  private static func json(_ text: String, _ path: String) throws -> [String: String] {
    do throws(InputError) { try JSONText.check(text) } catch { throw error.at(path) }
    var settings: [String: String] = [:]
    for (key, value) in try JSONDecoder().decode([String: Value].self, from: Data(text.utf8)) {
      switch value {
      case .plain(let text): settings[key] = text ?? EmptyValue(of: key).map { _ in "" }
      case .object(let inner) where key == "bookkeeperClient":
        // Earlier versions wrote these together.
        for case (let key, .plain(let text)) in inner { settings[key] = text }
      case .object: throw RegionError("\(path): \(key) must be a scalar or a list of scalars")
      }
    }
    return settings
  }

  /// A value in JSON: a text, whatever it was, with commas between the items of a list; nil for `null`.
  private enum Value: Decodable {
    case plain(String?)
    case object([String: Value])

    init(from decoder: any Decoder) throws {
      let value = try decoder.singleValueContainer()
      if value.decodeNil() {
        self = .plain(nil)
      } else if let isSet = try? value.decode(Bool.self) {
        self = .plain("\(isSet)")
      } else if let number = try? value.decode(Int64.self) {
        self = .plain("\(number)")
      } else if let number = try? value.decode(Double.self) {
        self = .plain("\(number)")
      } else if let text = try? value.decode(String.self) {
        self = .plain(text)
      } else if let list = try? value.decode([String].self) {
        self = .plain(list.joined(separator: ","))
      } else {
        self = .object((try? value.decode([String: Value].self)) ?? [:])
      }
    }
  }

  static func yaml(_ text: String, _ path: String) throws -> [String: String] {
    let root: YAMLNode?
    do {
      root = try YAMLReader.read(text)
    } catch {
      throw RegionError("\(path) is not valid YAML: \(error)")
    }
    guard let root else { return [:] }
    guard let mapping = root.mapping else { throw RegionError("\(path) must be a mapping of settings to values") }
    var settings: [String: String] = [:]
    for (key, value) in mapping {
      guard let name = key.string else { throw RegionError("\(path) has a setting whose name is not a string") }
      if value.isNull {
        settings[name] = EmptyValue(of: name).map { _ in "" }
      } else if let list = value.sequence {
        settings[name] = try list.map {
          guard let item = $0.string else { throw RegionError("\(path): \(name) must be a list of scalars") }
          return item
        }.joined(separator: ",")
      } else if let text = value.string {
        settings[name] = text
      } else {
        throw RegionError("\(path): \(name) must be a scalar or a list of scalars")
      }
    }
    return settings
  }
}
