import Broker
import Catalog
import EventLoops
import Ownership

/// A broker's load in the JSON of Pulsar's `LocalBrokerData`.
struct BrokerLoadAnswer: Encodable {
  private struct Usage: Encodable {
    var usage: Double
    var limit: Double
  }

  /// Pulsar's client selects the class to decode by this field.
  private let loadReportType: String = "LocalBrokerData"
  private let brokerVersionString: String
  private let webServiceUrl, webServiceUrlTls, pulsarServiceUrl, pulsarServiceUrlTls: String?
  /// In percent of one CPU.
  private let cpu: Usage
  /// In MiB.
  private let memory: Usage
  /// In kbit/s. The limit is 0 unless the speed of the network is configured.
  private let bandwidthIn, bandwidthOut: Usage
  private let msgRateIn, msgRateOut, msgThroughputIn, msgThroughputOut: Double
  private let numTopics, numBundles, numProducers, numConsumers: Int
  private let bundles: [String]
  private let lastStats: [String: TopicTotals]
  private let startTimestamp, lastUpdate: Int64

  init(_ load: LoadReport, total: TopicTotals, byBundle: [String: TopicTotals], _ services: AdminServices) {
    func url(_ field: KeyPath<BrokerAddress, String>) -> String? {
      (services.sources.member?.ports.listeners.standard[keyPath: field]).flatMap { $0.isEmpty ? nil : $0 }
    }
    brokerVersionString = services.configuration.version
    (webServiceUrl, webServiceUrlTls) = (url(\.webServiceURL), url(\.webServiceURLTLS))
    (pulsarServiceUrl, pulsarServiceUrlTls) = (url(\.serviceURL), url(\.serviceURLTLS))
    cpu = Usage(usage: 100 * System.cpuCapacity * load.cpu, limit: 100 * System.cpuCapacity)
    memory = Usage(usage: Double(load.memoryBytes >> 20), limit: Double(load.memoryLimitBytes >> 20))
    let kilobits: Double = services.configuration.balance.networkGigabits * 1e6
    bandwidthIn = Usage(usage: total.msgThroughputIn * 8e-3, limit: kilobits)
    bandwidthOut = Usage(usage: total.msgThroughputOut * 8e-3, limit: kilobits)
    (msgRateIn, msgRateOut) = (total.msgRateIn, total.msgRateOut)
    (msgThroughputIn, msgThroughputOut) = (total.msgThroughputIn, total.msgThroughputOut)
    (numTopics, numProducers, numConsumers) = (total.topics, total.producerCount, total.consumerCount)
    (numBundles, bundles, lastStats) = (byBundle.count, byBundle.keys.sorted(), byBundle)
    (startTimestamp, lastUpdate) = (services.startedAtMs, WallClock.nowMs())
  }
}
