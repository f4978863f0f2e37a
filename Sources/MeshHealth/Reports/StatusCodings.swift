import EventLoops

/// Remembers the JSON of each region's last statuses. A status arrives over every link and is relayed to every other, and coding
/// it each time would be most of an idle broker's work. Thread-safe.
package final class StatusCodings: Sendable {
  private typealias Coding = (status: RegionStatus, bytes: [UInt8])

  private let known: NIOLockedValueBox<[String: [Coding]]> = NIOLockedValueBox([:])

  package init() {}

  func decode(_ bytes: [UInt8]) throws -> RegionStatus {
    if let found = known.withLockedValue({ $0.values.joined().first { $0.bytes == bytes } }) { return found.status }
    let status: RegionStatus = try RegionStatus(decoding: bytes)
    keep((status, bytes))
    return status
  }

  func encode(_ status: RegionStatus) throws -> [UInt8] {
    if let found = known.withLockedValue({ $0[status.region]?.last { $0.status == status } }) { return found.bytes }
    let bytes: [UInt8] = try status.encoded()
    keep((status, bytes))
    return bytes
  }

  private func keep(_ coding: Coding) {
    known.withLockedValue { known in
      if known.count > ReportBook.maximumRegions { known = [:] }
      known[coding.status.region] = known[coding.status.region, default: []].suffix(2) + [coding]
    }
  }
}
