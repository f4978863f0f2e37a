import Catalog
import TopicLog
@testable import Topics

/// The stored index of shared message IDs, whose positions come from other regions.
enum NumberingFuzzing {
  static func runs(_ bytes: [UInt8]) throws {
    try LinkFuzzing.roundTrip(bytes, { try RunIndex(decoding: $0) }, { $0.encode() })
    let index: RunIndex = try RunIndex(decoding: bytes)
    let positions: [Position] = index.rows.flatMap { [$0.first, $0.last] }
    for isLocal in [false, true] {
      let series: MessageIDSeries = .init(id: 1, firstEpoch: 40, firstRegion: "us", hasLocalHistory: isLocal)
      guard let numbering = MessageNumbering(index, through: positions.last ?? .earliest, epoch: 60, series: series)
      else { continue }
      let ids: [Position] = positions.map(numbering.shown)
      precondition(ids == ids.sorted(), "the IDs fall")
      for (id, position) in zip(ids, positions) {
        precondition(numbering.acknowledged(id) <= position, "a later entry is acknowledged")
        precondition(numbering.start(at: id)?.position ?? position <= position, "a reader skips an entry")
      }
    }
  }
}
