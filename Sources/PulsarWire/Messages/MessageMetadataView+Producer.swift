import Bytes

extension MessageMetadataView {
  /// Compares the producer's name without making a string of it.
  package func isOfProducer(_ name: String) -> Bool {
    encoded.withUnsafeReadableBytes { $0[facts.producerNamePlace.range ?? 0..<0].elementsEqual(name.utf8) }
  }

  /// Whether both messages have the same producer name. It does not allocate.
  package func hasProducer(of other: MessageMetadataView) -> Bool {
    encoded.withUnsafeReadableBytes { own in
      other.encoded.withUnsafeReadableBytes {
        own[facts.producerNamePlace.range ?? 0..<0].elementsEqual($0[other.facts.producerNamePlace.range ?? 0..<0])
      }
    }
  }
}
