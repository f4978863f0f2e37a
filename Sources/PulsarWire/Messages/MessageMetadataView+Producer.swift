import Bytes

extension MessageMetadataView {
  /// Compares the producer's name without making a string of it.
  package func isOfProducer(_ name: String) -> Bool {
    encoded.withUnsafeReadableBytes { $0[facts.producerNamePlace.range ?? 0..<0].elementsEqual(name.utf8) }
  }
}
