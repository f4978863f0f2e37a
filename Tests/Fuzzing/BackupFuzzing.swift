import Bytes
import JSONCoding
import LogModel
@testable import Backup

/// The objects of a backup. Authentication would reject every mutation, so an input is also read as decrypted content.
enum BackupFuzzing {
  /// An index, a zero byte, and the content of each run's block.
  static func pack(_ bytes: [UInt8]) throws {
    try cipher(bytes)
    let text = Array(bytes.prefix { $0 != 0 })
    let end = try JSON.decode(PackIndex.self, from: text).runs.last?.block.range.upperBound ?? 48
    let index = try PackIndex(decoding: ByteBuffer(bytes: text), at: UInt32(clamping: end))
    for schema in index.metadata.flatMap(\.schemas) { _ = try schema.record() }
    var continuity = Continuity(SavedBase(firstManifest: 1, lastManifest: 1, completedAtMs: 0), throughMs: 0)
    continuity.add(index, of: PackReference(name: "", header: SavedBytes([]), index: BlockLocation()))
    let block = ByteBuffer(bytes: bytes.dropFirst(text.count + 1))
    for var run in index.runs {
      let entries = try EntryBlock.decode(block, of: run)
      precondition(EntryBlock.encode(entries) == block, "a block is not written back")
      precondition(
        entries.allSatisfy { run.after < $0.position && $0.position <= run.through }, "an entry is outside its run")
      run.summarize(entries)
    }
  }

  static func manifest(_ bytes: [UInt8]) throws {
    let text = String(decoding: bytes, as: UTF8.self)
    _ = try? BackupKeys(text: text)
    precondition(ManifestName(text) == nil || !bytes.contains(UInt8(ascii: "/")), "a name leaves its folder")
    let manifest = try Manifest(decoding: ByteBuffer(bytes: bytes))
    precondition(manifest.packs.allSatisfy { !$0.name.contains("/") && $0.size >= 0 }, "a pack is outside its folder")
    let (coverage, windows) = (manifest.coverage, manifest.coverage.windows)
    precondition(
      zip(windows, windows.dropFirst()).allSatisfy { $0.throughMs < $1.fromMs }, "windows overlap: \(windows)")
    for timeMs in windows.flatMap({ [$0.fromMs &- 1, $0.fromMs, $0.throughMs, $0.throughMs &+ 1] }) {
      precondition(
        windows.contains { $0.contains(timeMs) } == (coverage.base(for: timeMs) != nil), "a window has no base")
      _ = BackupWindow.time(timeMs)
    }
  }

  private static func cipher(_ bytes: [UInt8]) throws {
    let keys = try BackupKeys(text: "meridian-backup-key:\(String(repeating: "A", count: 43))=")
    _ = try? ObjectCipher(header: Array(bytes.prefix(48)), name: "a", keys: keys)
    let (cipher, content) = (try ObjectCipher(creating: "a", keys: keys), ByteBuffer(bytes: bytes))
    precondition((try? cipher.open(content, at: 0)) == nil, "a forged block is accepted")
    var sealed = ByteBuffer()
    _ = try cipher.seal(content, into: &sealed)
    precondition((try? cipher.open(sealed, at: 0)) == content, "a block is not read back")
  }
}
