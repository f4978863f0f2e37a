import Bytes
import COpenSSL
import Compression

/// Compresses and encrypts the blocks of one object. Its key depends on the object's header and name, and a block's nonce is
/// its offset, so a block is valid in one place only.
struct ObjectCipher: Sendable {
  static let headerSize: Int = 48
  static let largestBlock: Int = 1 << 30
  private static let magic: [UInt8] = Array("MERIBAK".utf8)
  private static let version: UInt8 = 1
  private static let tagSize: Int = 16

  /// The magic, the version, the key's ID and the salt.
  let header: [UInt8]
  private let key: [UInt8]

  /// - Parameter name: without the location's prefix, so that a backup can be moved.
  init(creating name: String, keys: BackupKeys) throws {
    try self.init(
      header: Self.magic + [Self.version] + keys.current.id + ObjectNames.randomBytes(32), name: name, keys: keys)
  }

  init(header: [UInt8], name: String, keys: BackupKeys) throws {
    guard header.count == Self.headerSize, header.starts(with: Self.magic) else {
      throw FormatViolation("invalid header")
    }
    guard header[7] == Self.version else {
      throw FormatViolation(
        "it has format version \(header[7]), but this release reads only version \(Self.version)", kind: .unsupported)
    }
    guard let secret = keys.key(withID: Array(header[8..<16])) else {
      throw FormatViolation(
        "wrong key: it needs key \(ObjectNames.hex(header[8..<16])), but the key file has \(keys)", kind: .wrongKey)
    }
    self.header = header
    key = try secret.derive(from: header + name.utf8)
  }

  /// Appends a block to `object`, which starts with the header.
  func seal(_ content: ByteBuffer, into object: inout ByteBuffer) throws -> BlockLocation {
    let offset: Int = object.readableBytes
    guard offset + content.readableBytes <= Self.largestBlock else {
      throw BackupError(.invalid, "failed to write a backup object: it exceeds \(Self.largestBlock) bytes")
    }
    object.writeInteger(UInt32(content.readableBytes))
    object.writeImmutableBuffer(try CompressionCodec.zstd.compress(content, level: 1))
    object.writeRepeatingByte(0, count: Self.tagSize)
    let isSealed: Bool = object.withUnsafeMutableReadableBytes {
      transform(UnsafeMutableRawBufferPointer(rebasing: $0[offset...]), at: UInt32(offset), encrypts: true)
    }
    guard isSealed else { throw BackupError(.invalid, "failed to encrypt: OpenSSL does not provide AES-256-GCM") }
    return BlockLocation(offset: UInt32(offset), length: UInt32(object.readableBytes - offset))
  }

  func open(_ block: ByteBuffer, at offset: UInt32) throws -> ByteBuffer {
    var copy = ByteBuffer(capacity: block.readableBytes)
    copy.writeImmutableBuffer(block)
    guard copy.readableBytes > Self.tagSize + 4,
      copy.withUnsafeMutableReadableBytes({ transform($0, at: offset, encrypts: false) }),
      let size: UInt32 = copy.readInteger(), let frame = copy.readSlice(length: copy.readableBytes - Self.tagSize)
    else { throw FormatViolation("the block at byte \(offset) failed authentication") }
    return try CompressionCodec.zstd.decompress(frame, uncompressedSize: Int(size), limit: Self.largestBlock)
  }

  /// AES-256-GCM in place. The tag is at the end of `block`.
  private func transform(_ block: UnsafeMutableRawBufferPointer, at offset: UInt32, encrypts: Bool) -> Bool {
    guard let text = block.baseAddress?.assumingMemoryBound(to: UInt8.self),
      let count = CInt(exactly: block.count - Self.tagSize), let context = EVP_CIPHER_CTX_new()
    else { return false }
    defer {
      EVP_CIPHER_CTX_free(context)
      ERR_clear_error()
    }
    let nonce: [UInt8] = [UInt8](repeating: 0, count: 8) + withUnsafeBytes(of: offset.bigEndian) { Array($0) }
    let tag: UnsafeMutablePointer<UInt8> = text + Int(count)
    var written: CInt = 0
    guard EVP_CipherInit_ex(context, EVP_aes_256_gcm(), nil, key, nonce, encrypts ? 1 : 0) == 1,
      EVP_CipherUpdate(context, text, &written, text, count) == 1,
      encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, CInt(Self.tagSize), tag) == 1,
      EVP_CipherFinal_ex(context, tag, &written) == 1
    else { return false }
    return !encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, CInt(Self.tagSize), tag) == 1
  }
}
