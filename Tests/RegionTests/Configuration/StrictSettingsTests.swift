import TestSupport
import Testing

@testable import Region

@Suite(.oneCore) struct StrictSettingsTests {
  @Test(arguments: [
    ("transactionCoordinatorEnabled", "true"), ("journalDirectIO", "false"), ("logLevel", ""),
    ("systemTopicEnabled", "true"),
  ])
  func acceptsWhatTakesEffect(key: String, text: String) throws {
    try StrictSettings.check(key, text, isWitness: false)
  }

  @Test(arguments: [
    ("transactionCoordinatorEnable", "true", "did you mean `transactionCoordinatorEnabled`?"),
    ("transactionCoordinatorEnabled", "maybe", "transactionCoordinatorEnabled: `maybe` is neither true nor false"),
    ("encryptionRequireOnProducer", "", "the value is empty"),
    ("serverNumIOThreads", "2", "is an alias; use `numIOThreads`"),
    ("bookiePort", "3181", "`bookiePort` would be ignored"),
  ])
  func refusesWhatDoesNot(key: String, text: String, expected: String) {
    let error = #expect(throws: (any Error).self) { try StrictSettings.check(key, text, isWitness: false) }
    #expect(error.map { "\($0)" }?.contains(expected) == true)
  }

  @Test func checksTheSettingsTogether() throws {
    let large: [String: String] = ["managedLedgerDefaultEnsembleSize": "4"]
    #expect(throws: (any Error).self) { try StrictSettings.validate(large, isWitness: false) }
    try StrictSettings.validate(large.merging(["numberOfBookies": "4"]) { $1 }, isWitness: false)
  }

  @Test func aWitnessHasNoBookiesOrNamespaces() {
    #expect(StrictSettings.isForBookies("journalDirectIO") && !StrictSettings.isForBookies("logLevel"))
    #expect(throws: (any Error).self) { try StrictSettings.check("journalDirectIO", "false", isWitness: true) }
    #expect(throws: (any Error).self) { try StrictSettings.validate(["bootstrapNamespaces": "a/b"], isWitness: true) }
  }
}
