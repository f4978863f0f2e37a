import GeoReplication
import Statistics

/// The bytes that this broker has sent to other regions.
package enum TrafficMetrics {
  package static func samples(_ links: [LinkTraffic], cluster: String) -> [MetricSample] {
    var samples: [MetricSample] = []
    for link in links {
      // Prometheus has already counted the bytes of deleted namespaces under their own names.
      for (namespace, count) in link.namespaces.sorted(by: { $0.key < $1.key }) where namespace != LinkTraffic.deleted {
        let labels: [MetricSample.Label] = [
          .init("cluster", cluster), .init("namespace", namespace), .init("remote_cluster", link.to),
        ]
        samples += [
          MetricSample("meridian_link_sent_bytes_total", Double(count.bytes), labels: labels, kind: .counter),
          MetricSample("meridian_link_wire_bytes_total", Double(count.wireBytes), labels: labels, kind: .counter),
        ]
      }
    }
    return samples
  }
}
