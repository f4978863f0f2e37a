import Inputs
import Telemetry

/// What a configuration file has for a role: Meridian's own, or one of Pulsar or BookKeeper.
struct ConfigurationFile {
  /// Keys that this role has no use for.
  let keysWithoutMeaning: [String]
  /// One line for each ignored key whose value requests something. Values are left out, because they may be secrets.
  let warnings: [String]
  /// The ports whose keys have no value.
  let emptyPorts: Set<String>
  /// Whether it has no key at all.
  let isEmpty: Bool

  private let path: String
  private let variables: SettingVariables
  /// By the names of their settings, each with the key that it was given under.
  private let values: [String: (key: String, text: String)]

  /// Reads the file at `path`, if there is one, and the variables over it.
  init(_ path: String?, role: ProcessRole, variables: SettingVariables = .none) throws {
    try self.init(path.map(SettingsFile.load) ?? [:], from: path ?? "", role: role, variables: variables)
  }

  /// Takes texts by their keys; one that is empty is not set, unless ``EmptyValue`` says otherwise.
  /// - Throws: an error that names an unknown key, or one that asks for what Meridian does not do.
  init(_ own: [String: String], from path: String, role: ProcessRole, variables: SettingVariables = .none) throws {
    let texts: [String: String] = variables.overriding(own)
    var values: [String: (key: String, text: String)] = [:]
    var others: [String] = []
    var warnings: [String] = []
    var emptyPorts: Set<String> = []
    for (key, text) in texts.sorted(by: { $0.key < $1.key }) {
      let text = String(text.trimmed)
      guard let use = KeyClassification.use(of: key, by: role) else {
        throw KeyClassification.unknown(key).at(variables.variable(key)?.place ?? path)
      }
      guard !text.isEmpty else {
        guard case .setting = use, let meaning = EmptyValue(of: key) else { continue }
        if meaning == .refused {
          throw variables.locate(InputError("the value is empty", write: "true or false"), key: key, path: path)
        }
        emptyPorts.insert(key)
        continue
      }
      switch use {
      case .setting(let name):
        // The setting's own name goes before another one of it.
        if key == name || (texts[name] ?? "").trimmed.isEmpty { values[name] = (key, text) }
      case .promise(let promise):
        do throws(InputError) { try promise.check(text) } catch { throw variables.locate(error, key: key, path: path) }
        others.append(key)
      case .warned(let promise):
        do { try promise.check(text) } catch { warnings.append("\(key) is ignored: \(promise.reason)") }
        others.append(key)
      case .nothing:
        others.append(key)
      }
    }
    for key in KeyClassification.overridingNames {
      guard let name = KeyClassification.otherNames[key], values[name] != nil else { continue }
      if let text = texts[key]?.trimmed, !text.isEmpty { values[name] = (key, String(text)) }
    }
    self.path = path
    self.variables = variables
    self.values = values
    self.emptyPorts = emptyPorts
    keysWithoutMeaning = others
    self.warnings = warnings
    isEmpty = own.isEmpty
  }

  /// Puts what it has into a configuration. Returns a warning for each invalid value that is tolerated.
  @discardableResult
  func apply<Target>(_ settings: [Setting<Target>], to target: inout Target) throws -> [String] {
    var warnings: [String] = []
    for setting in settings {
      guard let (key, text) = values[setting.name] else { continue }
      do {
        try setting.read(&target, text)
      } catch  where KeyClassification.formerlyIgnored.contains(setting.name) {
        warnings.append("\(setting.name) is ignored: \(error)")
      } catch let error as InputError {
        throw variables.locate(error, key: variables.variable(key)?.key ?? setting.name, path: path)
      }
    }
    return warnings
  }
}

extension Logger {
  /// An empty file is valid, but is more often a wrong mount or a template that failed.
  func noteEmptyConfiguration(_ path: String?) {
    guard let path else { return }
    warning("configuration file is empty; using the defaults", metadata: ["path": "\(path)"])
  }

  /// A variable that overrides the file is easy to overlook.
  func noteVariables(_ names: [String]) {
    guard !names.isEmpty else { return }
    info("read settings from these environment variables: \(names.joined(separator: ", "))")
  }

  /// Says once what a configuration file has for nothing.
  func noteKeysWithoutMeaning(_ keys: [String], warnings: [String]) {
    for line in warnings { warning(line) }
    guard !keys.isEmpty else { return }
    notice(
      "ignored these configuration keys (`meridian config explain KEY` says why): \(keys.joined(separator: ", "))"
    )
  }
}
