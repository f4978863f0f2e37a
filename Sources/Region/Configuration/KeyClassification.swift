import Inputs

/// What every key of a configuration file is to each role. The settings themselves are declared in the roles' configurations.
public enum KeyClassification {
  /// What a role does with a key.
  enum Use: Sendable {
    /// It is another name of this setting, or its own.
    case setting(String)
    /// It would promise too much.
    case promise(KeyPromise)
    /// Nothing, with a warning if the value requests something.
    case warned(KeyPromise)
    /// Nothing, for this reason.
    case nothing(String)
  }

  /// A key as people are told of it.
  public struct Explanation: Sendable {
    /// Roles that do the same with it.
    public var roles: [ProcessRole]
    /// What it does there, or why nothing, in a sentence.
    public var meaning: String
    /// What holds where no file says otherwise; nil if the key does nothing.
    public var standard: String?
  }

  /// What BookKeeper and Pulsar call settings of another name.
  static let otherNames = [
    "metadataServiceUri": "metadataStoreUrl", "journalDirectory": "journalDirectories",
    "brokerServicePurgeInactiveFrequencyInSeconds": "brokerDeleteInactiveTopicsFrequencySeconds",
    "serverNumIOThreads": "numIOThreads", "replicationTlsEnabled": "brokerClientTlsEnabled",
    "minNumRacksPerWriteQuorum": "bookkeeperClientMinNumRacksPerWriteQuorum",
    "enforceMinNumRacksPerWriteQuorum": "bookkeeperClientEnforceMinNumRacksPerWriteQuorum",
    "diskWeightBasedPlacementEnabled": "bookkeeperDiskWeightBasedPlacementEnabled",
    "bookkeeperClientHealthCheckQuarantineTimeInSeconds": "bookkeeperClientQuarantineTimeInSeconds",
    "managedLedgerOffloadThresholdInBytes": "managedLedgerOffloadAutoTriggerSizeThresholdBytes",
    "managedLedgerOffloadDeletionLagInMillis": "managedLedgerOffloadDeletionLagMs",
    "managedLedgerOffloadedReadPriority": "managedLedgerDataReadPriority",
  ]

  /// Aliases that override the setting's own name, as in Pulsar. People append them to a stock file, which has both.
  static let overridingNames: [String] = [
    "managedLedgerOffloadThresholdInBytes", "managedLedgerOffloadDeletionLagInMillis",
    "managedLedgerOffloadedReadPriority",
  ]

  /// Pulsar passes every key that starts with this to its offloader.
  static let offloaderPrefix: String = "managedLedgerOffloadExtraConfig"

  /// The names of each role's settings.
  private static let settings: [ProcessRole: Set<String>] = [
    .standalone: Set((StandaloneConfiguration.settings + StandaloneConfiguration.bookieSettings).map(\.name)),
    .broker: Set(StandaloneConfiguration.settings.map(\.name)),
    .bookie: Set(BookieProcessConfiguration.settings.map(\.name)),
  ]

  private static let promisesByKey: [String: KeyPromise] = byKey(promises)
  private static let warnedByKey: [String: KeyPromise] = byKey(warned)

  private static func byKey(_ promises: [KeyPromise]) -> [String: KeyPromise] {
    var result: [String: KeyPromise] = [:]
    for promise in promises { for key in promise.keys { result[key] = promise } }
    return result
  }

  private static let reasons: [String: String] = {
    var result: [String: String] = [:]
    for (reason, keys) in keysWithoutMeaning {
      for key in keys.split(whereSeparator: \.isWhitespace) { result[String(key)] = reason }
    }
    return result
  }()

  /// Every key that is known.
  static let all: Set<String> = Set(otherNames.keys).union(reasons.keys).union(promisesByKey.keys).union(
    settings.values.joined()
  ).union(warnedByKey.keys)

  /// What `role` does with a key; nil if nobody knows it.
  static func use(of key: String, by role: ProcessRole) -> Use? {
    let name = otherNames[key] ?? key
    if settings[role]?.contains(name) == true { return .setting(name) }
    if let promise = promisesByKey[key] { return .promise(promise) }
    if let promise = warnedByKey[key.hasPrefix(offloaderPrefix) ? offloaderPrefix : key] { return .warned(promise) }
    if let reason = reasons[key] { return .nothing(reason) }
    if let user = ProcessRole.allCases.first(where: { settings[$0]?.contains(name) == true }) {
      return .nothing("This setting applies only to `meridian \(user == .bookie ? "bookie run" : user.rawValue)`.")
    }
    // Whatever stands behind these is told to a library of Java.
    if key.hasPrefix("bookkeeper_") || key.hasPrefix("brokerClient_") {
      return .nothing("This setting applies to the Java BookKeeper or Pulsar client, which Meridian does not use.")
    }
    return nil
  }

  /// The error for a key that nobody knows, with the one that may have been meant.
  static func unknown(_ key: String) -> InputError {
    // Renaming a key keeps its number, so a size must not lead to a time, or a time to a size.
    let quantity: KeyQuantity? = KeyQuantity(of: key)
    let candidates: [String] = all.filter { quantity == nil || (KeyQuantity(of: $0) ?? quantity) == quantity }.sorted()
    let nearest = Spelling.word(like: key, in: candidates)
    return InputError(
      "unknown key \(key.shown) in the configuration; "
        + (nearest.map { "did you mean \($0.shown)? " } ?? "") + "`meridian config show` lists the supported keys")
  }

  /// What a key does in each role.
  /// - Throws: an error with the nearest name if there is no such key.
  public static func explain(_ key: String) throws -> [Explanation] {
    var explanations: [Explanation] = []
    for role in ProcessRole.allCases {
      guard let use = use(of: key, by: role) else { throw unknown(key) }
      var explanation = Explanation(roles: [role], meaning: "")
      switch use {
      case .setting(let name):
        let entry = try EffectiveConfiguration(role: role).entries.first { $0.key == name }
        explanation.meaning = (name == key ? "" : "Alias of \(name). ") + (entry?.meaning ?? "")
        explanation.standard = entry?.value
        if role != .bookie, DynamicSettings.names.contains(name) {
          explanation.meaning += " Dynamic: `meridian brokers update-dynamic-config` changes it without a restart."
        }
      case .warned(let promise):
        explanation.meaning =
          "Accepted but ignored; anything other than \(promise.form) causes a warning: \(promise.reason)."
      case .promise(let promise):
        explanation.meaning = "Unsupported; only \(promise.form) is accepted: \(promise.reason)."
      case .nothing(let reason):
        explanation.meaning = "Accepted but ignored. \(reason)"
      }
      if let same = explanations.firstIndex(where: {
        $0.meaning == explanation.meaning && $0.standard == explanation.standard
      }) {
        explanations[same].roles.append(role)
      } else {
        explanations.append(explanation)
      }
    }
    return explanations
  }
}
