import Catalog
import FoundationEssentials
import LinkWire

extension LinkLagReports {
  /// The most bytes of reports in one message. Heartbeats share the connection.
  package static let maximumSize: Int = 128 << 10

  /// A message with the sender's own status and as many others as fit.
  /// - Parameters:
  ///   - transitMs: the expected time on the link, which is added to each age.
  ///   - turn: a counter that rotates the others, so that all are sent even if they do not fit in one message.
  package init(
    own: RelayedStatus, others: [RelayedStatus], transitMs: Int64, turn: Int, codings: StatusCodings = StatusCodings()
  ) throws {
    self.init()
    let start = others.isEmpty ? 0 : turn % others.count
    var size = 0
    let all: [RelayedStatus] = [own] + Array(others[start...]) + Array(others[..<start])
    for relayed in all {
      let bytes: [UInt8] = try codings.encode(relayed.status)
      guard size + bytes.count <= Self.maximumSize, reports.count <= ReportBook.maximumRegions else { continue }
      size += bytes.count
      var report = LinkLagReport()
      (report.status, report.ageMs) = (Data(bytes), relayed.ageMs + transitMs)
      reports.append(report)
    }
  }

  /// Decodes a message of region `sender`. Throws if it exceeds a limit or a report is invalid.
  package func statuses(from sender: String, transitMs: Int64, codings: StatusCodings = StatusCodings()) throws
    -> [RelayedStatus]
  {
    guard reports.count <= ReportBook.maximumRegions + 1,
      reports.reduce(0, { $0 + $1.status.count }) <= Self.maximumSize
    else {
      throw PolicyError(
        .badRequest, "The lag reports exceed the limit of \(Self.maximumSize) bytes for one message between regions")
    }
    return try reports.map {
      RelayedStatus(
        status: try codings.decode(Array($0.status)), ageMs: min(max(0, $0.ageMs), .max / 2) + transitMs,
        via: sender)
    }
  }
}
