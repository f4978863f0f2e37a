import Catalog
import PulsarClient

/// What a region has shown of a feed at one time.
struct Listing {
  let rows: [Row]
  let region: String
  var home: NamespaceHome
  let atMs: Int64

  var origin: String { "\(region) in epoch \(home.epoch) at \(Stage.show(atMs))" }

  /// Whether an ID from then must still be valid under a later record. Local history lies below the series.
  func keeps(_ id: MessageID, under later: NamespaceHome) -> Bool {
    guard let first = home.series?.firstEpoch else { return false }
    return first == later.series?.firstEpoch && id.level >= first
  }
}

/// The place of an application that has read a listing up to one row.
struct Bookmark {
  let listing: Listing
  let index: Int

  var row: Row { listing.rows[index] }

  /// The ways in which the libraries and connectors continue from here.
  var starts: [(way: RowReader.Way, id: MessageID)] {
    var starts: [(way: RowReader.Way, id: MessageID)] = [(.after, row.id), (.including, row.id)]
    let next: MessageID? = listing.rows.dropFirst(index + 1).first?.id
    if let next { starts.append((.after, next.previous)) }
    if next?.entry != row.id.entry { starts.append((.seeking, row.id.advanced(by: 1))) }
    return starts
  }

  /// The rows of a later listing that the application still needs. A reader may miss the local messages of a region that it has
  /// left, and what was trimmed or void where it began.
  func unread(in later: Listing, wasPartial: Bool) -> [Row] {
    let (read, listed): (Set<String>, Set<String>) = (
      Set(listing.rows[...index].map(\.name)), Set(listing.rows.map(\.name))
    )
    return later.rows.filter {
      $0.isForAllRegions && !read.contains($0.name)
        && (!wasPartial || listed.contains($0.name) || $0.publishTimeMs > listing.atMs)
    }
  }
}
