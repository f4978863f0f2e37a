import Catalog
import Statistics

extension StuckProducer {
  func finding(in region: String) -> Finding {
    Finding(
      .stuckProducer, .warning, of: .init(region: region, namespace: (try? TopicName(topic))?.namespace.description),
      "producer \(producer) on \(topic) keeps resending a rejected message, which blocks its later ones: \(reason)",
      remedy: "Restart the producer. In Go, give it a SendTimeout.")
  }
}
