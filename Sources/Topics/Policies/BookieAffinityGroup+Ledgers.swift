import Catalog
import Inputs
import Ledgers

extension BookieAffinityGroup {
  /// What the ledgers of the namespace are created with; nil: any bookie.
  public var affinity: BookieAffinity? {
    let primary = ListText.read(bookkeeperAffinityGroupPrimary)
    guard !primary.isEmpty else { return nil }
    return BookieAffinity(primary: primary, secondary: ListText.read(bookkeeperAffinityGroupSecondary ?? ""))
  }
}
