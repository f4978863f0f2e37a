/// What a broker offers the admin API about its mesh.
package protocol MeshReporting: Sendable {
  func reports() async -> MeshReports
  /// Like ``reports()``, but up to two seconds old, so that it normally needs no request to other brokers.
  func recentReports() async -> MeshReports
  /// A snapshot of the history of all links.
  var recorder: HistoryRecorder { get }
  /// Stores an operator's acceptance. Throws if the incarnation is running.
  func accept(_ loss: AcceptedLoss) async throws
  /// Stores an operator's acceptance of gaps on a link from or to this region.
  func accept(_ gaps: AcceptedGaps) async throws
  /// Tests one broker of this region from inside the region. Throws if there is no such broker.
  func check(broker: String) async throws -> BrokerCheck
}
