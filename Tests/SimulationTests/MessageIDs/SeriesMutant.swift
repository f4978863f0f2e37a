/// A broken rule of shared message IDs, which the model must notice.
enum SeriesMutant: CaseIterable {
  // Numbering
  case alwaysLocalIDs, alwaysOriginIDs, lateMessageKeepsID, historyKeepsLevel, noLedgerForEpoch, earlierReleaseServes
  // Starting and continuing
  case startsUnequal, sharesMixedHistory, outlastsReserve, ignoresLateMessages
  // Marks
  case ignoresPartialMessage, ignoresOriginsMark, ignoresMissingEntries
  // IDs that clients send
  case neverRaises, findsStartByOrigin, alwaysTranslates, acknowledgesByOrigin, forgetsEpochStarts

  /// Most are noticed within 200 seeds.
  var firstSeed: UInt64 { self == .ignoresMissingEntries ? 1008 : 0 }

  /// Whether it shows other IDs than the real numbering, which therefore cannot look them up.
  var changesIDs: Bool { [.alwaysOriginIDs, .lateMessageKeepsID, .historyKeepsLevel].contains(self) }
}
