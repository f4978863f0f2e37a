/// The recent metrics of links, as `GET /meridian/v1/console/history` returns them.
package struct MeshHistory: Codable, Equatable, Sendable {
  /// All arrays have the same length, and start with the oldest step. An unknown value is nil.
  package struct Link: Codable, Equatable, Sendable {
    package var from: String
    package var to: String
    /// The peak of each step.
    package var behindSeconds: [Double?] = []
    package var behindBytes: [Double?] = []
    /// The rate at which the destination acknowledges messages.
    package var messagesPerSecond: [Double?] = []
    package var bytesPerSecond: [Double?] = []
    package var rttMs: [Double?] = []
    package var compressionRatio: [Double?] = []
  }

  package var stepMs: Int64
  /// The time of the last step.
  package var endMs: Int64
  package var links: [Link]
}
