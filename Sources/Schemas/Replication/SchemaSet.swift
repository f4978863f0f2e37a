import Catalog

/// All stored records of one topic, and how another region's history joins them.
///
/// Regions converge on the union of their meanings. A number keeps the schema that was stored under it first. If it has
/// another meaning elsewhere, each meaning also gets an alias, which clients see instead.
package struct SchemaSet: Sendable {
  /// What a number stands for in some region.
  package struct Meaning: Hashable, Sendable {
    package let version: Int64
    package let digest: SchemaDigest

    package init(version: Int64, digest: SchemaDigest) { (self.version, self.digest) = (version, digest) }
  }

  /// The result of a merge.
  package struct Merge: Sendable {
    /// To be stored in this order, so that a number never appears before its aliases.
    var additions: [SchemaRecord] = []
    /// The offered meanings whose definitions are needed.
    package var wanted: [Meaning] = []
    /// Why the other region's schemas are not accepted.
    package var refusal: String?

    package init() {}
  }

  /// The most versions and aliases that another region can bring a topic to.
  static let maximumRecords: Int = 10_000

  /// Oldest first, with the marks of deletions.
  package let numbered: [SchemaRecord]
  package let aliases: [SchemaRecord]

  init(_ records: [SchemaRecord]) {
    let sorted: [SchemaRecord] = records.sorted { $0.version < $1.version }
    (numbered, aliases) = (sorted.filter { $0.aliasOf == nil }, sorted.filter { $0.aliasOf != nil })
  }

  /// The numbers that have several meanings.
  package var ambiguous: Set<Int64> { Set(aliases.compactMap(\.aliasOf)) }

  /// One record for each meaning, under its original number. Of one number's meanings, the local one is first.
  package var history: [SchemaRecord] {
    guard !aliases.isEmpty else { return numbered }
    let own: Set<Meaning> = Set(numbered.map(\.meaning))
    let foreign: [SchemaRecord] = aliases.filter { !own.contains($0.meaning) }.map { $0.renumbered($0.meaning.version) }
    return (numbered + foreign).sorted { $0.version < $1.version }
  }

  /// The record under the number that clients are given for it.
  package func shown(_ record: SchemaRecord) -> SchemaRecord {
    aliases.first { $0.aliasOf == record.version && $0.meaning == record.meaning } ?? record
  }

  /// The latest record of this schema, in any region's numbering.
  func find(_ schema: SchemaDefinition, includingDeleted: Bool) -> SchemaRecord? {
    let floor: Int64 = includingDeleted ? -1 : numbered.last(where: \.isDeleted)?.version ?? -1
    return history.last { !$0.isDeleted && $0.version >= floor && $0.schema.isIdentical(to: schema) }.map(shown)
  }

  /// - Parameters:
  ///   - offer: the other region's whole history.
  ///   - records: those of its records that it has sent.
  ///   - isProtected: whether to leave out the deletions that would affect the versions stored here.
  func merging(
    _ offer: [Meaning], _ records: [SchemaRecord], removedThrough: Int64?, strategy: SchemaCompatibilityStrategy,
    isProtected: Bool = false
  ) -> Merge {
    var merge: Merge = Merge()
    let offer: [Meaning] = offer.filter { $0.version > removedThrough ?? -1 }
    let own: [SchemaRecord] = history
    let known: Set<Meaning> = Set(own.map(\.meaning))
    let meanings: [Int64: [Meaning]] = Dictionary(grouping: known.union(offer), by: \.version)
    var taken: Set<Int64> = Set((numbered + aliases).map(\.version))
    let lastAcceptedDeletion: Int64 = isProtected ? numbered.first?.version ?? .max : .max
    let missing: [Meaning] = offer.filter {
      !known.contains($0)
        && ($0.digest != .deletion || !taken.contains($0.version) && $0.version <= lastAcceptedDeletion)
    }
    let needed: Set<Meaning> = Set(missing)
    var new: [SchemaRecord] = records.filter { needed.contains($0.meaning) }
    merge.refusal = objection(to: new, of: offer, strategy: strategy)
    if merge.refusal == nil {
      let sent: Set<Meaning> = Set(new.map(\.meaning))
      merge.wanted = missing.filter { !sent.contains($0) }
    } else {
      new = []
    }
    for record in own + new where !record.isDeleted && meanings[record.version, default: []].count > 1 {
      var alias: SchemaRecord = record.renumbered(SchemaNumbering.alias(of: record.version, record.meaning.digest))
      (alias.aliasOf, alias.author) = (record.version, nil)
      if taken.insert(alias.version).inserted { merge.additions.append(alias) }
    }
    // An interrupted merge may have stored only the alias.
    merge.additions += (own + new).filter { taken.insert($0.version).inserted }
    guard merge.additions.isEmpty || taken.count <= Self.maximumRecords else {
      var refused: Merge = Merge()
      refused.refusal = "The topic would have \(taken.count) schema versions: the limit is \(Self.maximumRecords)"
      return refused
    }
    return merge
  }

  /// The other region has checked its versions against each other, but not against those that it does not know.
  private func objection(to new: [SchemaRecord], of offer: [Meaning], strategy: SchemaCompatibilityStrategy) -> String?
  {
    let marks: [Meaning] = (offer + numbered.map(\.meaning)).filter { $0.digest == .deletion }
    let floor: Int64 = marks.map(\.version).max() ?? -1
    let offered: Set<SchemaDigest> = Set(offer.map(\.digest))
    guard let latest = new.last(where: { $0.version > floor }), find(latest.schema, includingDeleted: false) == nil
    else { return nil }
    let unknown: [SchemaRecord] = numbered.filter { $0.version > floor && !offered.contains($0.meaning.digest) }
    do {
      _ = try SchemaHistory(unknown).admit(latest.schema, from: .region, strategy: strategy)
      return nil
    } catch {
      return error.message
    }
  }
}

extension SchemaRecord {
  package var meaning: SchemaSet.Meaning {
    SchemaSet.Meaning(version: aliasOf ?? version, digest: isDeleted ? .deletion : SchemaDigest(schema))
  }

  fileprivate func renumbered(_ number: Int64) -> SchemaRecord {
    var record: SchemaRecord = self
    (record.version, record.aliasOf) = (number, nil)
    return record
  }
}
