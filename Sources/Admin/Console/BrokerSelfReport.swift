import EventLoops
import GeoReplication
import Ownership
import Statistics

/// What only a broker itself knows of its row in the console.
struct BrokerSelfReport: Codable, Sendable {
  struct Load: Codable, Sendable {
    /// The share of `cpus` that is in use, from 0 to 1.
    let cpu: Double
    let cpus: Double
    let memoryBytes: Int
    let memoryLimitBytes: Int?
    let topics, clients, messagesPerSecond, bytesPerSecond: Int

    /// Nil for the empty report that a broker has before its first measurement.
    init?(_ report: LoadReport) {
      guard report.memoryBytes > 0 else { return nil }
      (cpu, cpus, memoryBytes) = (min(1, report.cpu), System.cpuCapacity, report.memoryBytes)
      memoryLimitBytes = report.memoryLimitBytes > 0 ? report.memoryLimitBytes : nil
      (topics, clients) = (report.total.topics, report.total.sessions)
      (messagesPerSecond, bytesPerSecond) = (report.total.messagesPerSecond, report.total.bytesPerSecond)
    }
  }

  struct Bundle: Codable, Sendable {
    let name: String
    let topics, clients, messagesPerSecond, bytesPerSecond: Int

    static func busiest(of bundles: [String: Traffic]) -> [Bundle] {
      let all: [Bundle] = bundles.map {
        Bundle(
          name: $0, topics: $1.topics, clients: $1.sessions, messagesPerSecond: $1.messagesPerSecond,
          bytesPerSecond: $1.bytesPerSecond)
      }
      return Array(
        all.sorted { ($1.messagesPerSecond, $1.topics, $0.name) < ($0.messagesPerSecond, $0.topics, $1.name) }.prefix(
          10))
    }
  }

  struct Link: Codable, Sendable {
    let to, state, reason: String
    let connected: Bool
    let behindSeconds, rttMs: Double?
    let behindMessages, behindBytes: UInt64?
    let outMessagesPerSecond, outBytesPerSecond: Double
    let topics, blockedTopics: Int

    init(_ lag: LinkLag) {
      (to, state, reason, connected, rttMs) = (lag.to, lag.state.rawValue, lag.reason, lag.connected, lag.rttMs)
      (behindSeconds, behindMessages, behindBytes) = (lag.behindSeconds, lag.behindMessages, lag.behindBytes)
      (outMessagesPerSecond, outBytesPerSecond) = (lag.outMessagesPerSecond, lag.outBytesPerSecond)
      (topics, blockedTopics) = (lag.topics, lag.blockedTopics)
    }
  }

  let version: String
  let uptimeSeconds: Int64
  let connections, cacheBytes: Int?
  let load: Load?
  let busiestBundles: [Bundle]
  let links: [Link]?
}
