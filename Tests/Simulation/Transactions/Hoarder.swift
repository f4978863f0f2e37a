import EventLoops

/// A role without grants that opens transactions until the coordinators refuse it, and then disappears.
enum Hoarder {
  /// Of each coordinator. The bank needs far fewer.
  static let capacity: Int = 48

  /// Does nothing in a region without authentication.
  static func fill(_ region: RegionLife, _ mesh: TopicSimulation, _ books: Books) throws {
    guard let issuer = region.issuer else { return }
    let client: LibraryClient = LibraryClient("hoarder", .java, regions: [region.name], mesh, books.witness)
    client.token = try issuer.sign(["sub": .string("hoarder")])
    let clerk: Clerk = Clerk(client, books)
    let deal: Deal = Deal(-1, "hoard", isAtomic: false, at: books.stage.now)
    clerk.assign { await open(deal, by: clerk) }
    try books.stage.wait(.seconds(20)) { clerk.isIdle }
    client.machine.crash()
  }

  private static func open(_ deal: Deal, by clerk: Clerk) async {
    for _ in 0..<4 * capacity {
      // Refusals are expected.
      try? await clerk.coordinators.open(deal, timeoutMs: 86_400_000)
    }
  }
}
