/// The operation that an ``OperationScenario`` runs. `Tools/simulate/mistakes.py` relies on the order.
enum OperationPlot: String, CaseIterable {
  case join, refill, verify, enable, gap

  init(seed: UInt64) { self = Self.allCases[Int(seed / 24 % UInt64(Self.allCases.count))] }

  /// Whether the regions start without knowing each other.
  var startsApart: Bool { self == .join || self == .enable }
}
