/// Divides a limit among owners whose requests are refused rather than queued.
///
/// Three quarters are open to any owner. Beyond that, an owner must hold less than a quarter of what is still free, so
/// those that have filled the first part cannot take the rest.
package struct FairShare: Sendable {
  package let limit: Int
  /// What one owner can get.
  private let common: Int

  package init(limit: Int) { (self.limit, common) = (limit, limit - limit / 4) }

  /// Adds the reserve to what one owner can get.
  package init(common: Int) { (limit, self.common) = (common + common / 3, common) }

  /// Whether an owner may take more while all owners together hold `total`.
  package func admits(holding held: @autoclosure () -> Int, of total: Int) -> Bool {
    total < common || held() * 4 < limit - total
  }
}

/// How much each owner holds of something. Owners that hold nothing take no memory.
package struct Holdings<Owner: Hashable & Sendable>: Equatable, Sendable {
  package private(set) var total: Int = 0
  private var amounts: [Owner: Int] = [:]

  package init() {}

  package subscript(owner: Owner) -> Int {
    get { amounts[owner] ?? 0 }
    set {
      let old: Int? = newValue == 0 ? amounts.removeValue(forKey: owner) : amounts.updateValue(newValue, forKey: owner)
      total += newValue - (old ?? 0)
    }
  }
}
