import Bytes
import JSONCoding

extension Manifest {
  /// Reads a decrypted manifest.
  init(decoding content: ByteBuffer) throws {
    self = try JSON.decode(Manifest.self, from: Array(buffer: content))
    guard number == (previous?.number ?? 0) + 1 else { throw FormatViolation("it does not follow its predecessor") }
    guard packs.allSatisfy({ ObjectNames.isUnique($0.name) }) else { throw FormatViolation("invalid pack name") }
    guard
      coverage.bases.allSatisfy({
        0 < $0.firstManifest && $0.firstManifest <= $0.lastManifest && $0.lastManifest <= number
      })
    else { throw FormatViolation("a base references a manifest that cannot exist") }
  }
}

extension PackIndex {
  /// Reads a decrypted index, whose block starts at `offset`. The blocks must fill the pack, so that no byte is unchecked.
  init(decoding content: ByteBuffer, at offset: UInt32) throws {
    self = try JSON.decode(PackIndex.self, from: Array(buffer: content))
    var end = Int64(ObjectCipher.headerSize)
    for run in runs {
      guard run.block.offset == end, run.after <= run.through else {
        throw FormatViolation("invalid run of \(run.topic.name) after \(run.after)")
      }
      end = run.block.range.upperBound
    }
    guard end == offset else { throw FormatViolation("the index does not list all blocks") }
  }
}
