import CZlib
import Catalog

extension TopicName {
  /// Pulsar's position of a topic: the CRC-32 of its full name. The highest value counts as the one below, because the last bundle
  /// includes its upper bound.
  package var bundleHash: UInt32 {
    var name = description
    return min(.max - 1, name.withUTF8 { UInt32(truncatingIfNeeded: crc32(0, $0.baseAddress, uInt($0.count))) })
  }
}
