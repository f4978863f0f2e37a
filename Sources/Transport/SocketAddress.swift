import Bytes
import Glibc

/// Where a socket is reached: an IPv4 or IPv6 address with a port, or the path of a Unix socket.
public struct SocketAddress: Sendable, Hashable {
  enum Kind: Sendable, Hashable {
    /// The address and the port as numbers of this machine.
    case v4(UInt32, port: UInt16)
    case v6(high: UInt64, low: UInt64, port: UInt16, scope: UInt32)
    case unix(path: String)
  }

  let kind: Kind

  init(_ kind: Kind) { self.kind = kind }

  /// An address from its text, such as `127.0.0.1` or `::1`; names are not resolved.
  /// - Throws: `SocketAddressError`.
  public init(ipAddress text: String, port: Int) throws(SocketAddressError) {
    guard let number = UInt16(exactly: port) else { throw .invalidPort(port) }
    var v4 = in_addr()
    var v6 = in6_addr()
    if !text.utf8.contains(0), inet_pton(AF_INET, text, &v4) == 1 {
      kind = .v4(UInt32(bigEndian: v4.s_addr), port: number)
    } else if !text.utf8.contains(0), inet_pton(AF_INET6, text, &v6) == 1 {
      kind = Self.v6(v6, port: number, scope: 0)
    } else {
      throw .notAnAddress(text)
    }
  }

  /// An address from its 4 or 16 bytes.
  /// - Throws: `SocketAddressError`.
  public init(packedIPAddress bytes: ByteBuffer, port: Int) throws(SocketAddressError) {
    guard let number = UInt16(exactly: port) else { throw .invalidPort(port) }
    var bytes = bytes
    switch bytes.readableBytes {
    case 4:
      kind = .v4(bytes.readInteger() ?? 0, port: number)
    case 16:
      kind = .v6(high: bytes.readInteger() ?? 0, low: bytes.readInteger() ?? 0, port: number, scope: 0)
    case let count:
      throw .notAnAddress("\(count) bytes")
    }
  }

  /// The address of a Unix socket.
  /// - Throws: `SocketAddressError` if the path is empty or longer than the system allows.
  public init(unixDomainSocketPath path: String) throws(SocketAddressError) {
    guard !path.isEmpty, path.utf8.count <= Self.longestPath, !path.utf8.contains(0) else { throw .invalidPath(path) }
    kind = .unix(path: path)
  }

  /// The bytes that `sockaddr_un` has for a path, without the 0 at its end.
  static let longestPath = 107

  /// The port; nil for a Unix socket.
  public var port: Int? {
    switch kind {
    case .v4(_, let port), .v6(_, _, let port, _): Int(port)
    case .unix: nil
    }
  }

  /// The address as text, without the port; nil for a Unix socket.
  public var ipAddress: String? {
    switch kind {
    case .v4(let address, _):
      return "\(address >> 24).\(address >> 16 & 0xFF).\(address >> 8 & 0xFF).\(address & 0xFF)"
    case .v6(let high, let low, _, _):
      var address = Self.packed(high, low)
      return withUnsafeTemporaryAllocation(of: CChar.self, capacity: Int(INET6_ADDRSTRLEN)) { text in
        guard let start = text.baseAddress else { return nil }
        return inet_ntop(AF_INET6, &address, start, socklen_t(text.count)).map { String(cString: $0) }
      }
    case .unix: return nil
    }
  }

  /// The path of a Unix socket.
  public var pathname: String? {
    if case .unix(let path) = kind { path } else { nil }
  }

  private static func v6(_ address: in6_addr, port: UInt16, scope: UInt32) -> Kind {
    withUnsafeBytes(of: address) { bytes in
      .v6(
        high: UInt64(bigEndian: bytes.load(as: UInt64.self)),
        low: UInt64(bigEndian: bytes.load(fromByteOffset: 8, as: UInt64.self)), port: port, scope: scope)
    }
  }

  private static func packed(_ high: UInt64, _ low: UInt64) -> in6_addr {
    var address = in6_addr()
    withUnsafeMutableBytes(of: &address) { bytes in
      bytes.storeBytes(of: high.bigEndian, as: UInt64.self)
      bytes.storeBytes(of: low.bigEndian, toByteOffset: 8, as: UInt64.self)
    }
    return address
  }
}

extension SocketAddress: CustomStringConvertible {
  /// The kind, the address and the port, such as `[IPv4]127.0.0.1:6650`.
  public var description: String {
    switch kind {
    case .v4(_, let port): "[IPv4]\(ipAddress ?? ""):\(port)"
    case .v6(_, _, let port, _): "[IPv6]\(ipAddress ?? ""):\(port)"
    case .unix(let path): "[UDS]\(path)"
    }
  }
}

/// Why something is no address.
public enum SocketAddressError: Error, Hashable, Sendable, CustomStringConvertible {
  case notAnAddress(String)
  case invalidPort(Int)
  case invalidPath(String)

  /// One sentence without a full stop.
  public var description: String {
    switch self {
    case .notAnAddress(let text): "invalid IP address \"\(text)\""
    case .invalidPort(let port): "invalid port \(port): expected 0 to 65535"
    case .invalidPath(let path):
      "invalid socket path \"\(path)\": expected 1 to \(SocketAddress.longestPath) bytes"
    }
  }
}

// MARK: - The system's form

extension SocketAddress {
  var family: CInt {
    switch kind {
    case .v4: AF_INET
    case .v6: AF_INET6
    case .unix: AF_UNIX
    }
  }

  /// Reads what the system wrote; nil for other families.
  init?(_ storage: sockaddr_storage, length: socklen_t) {
    let parsed: Kind? = withUnsafeBytes(of: storage) { bytes in
      switch CInt(storage.ss_family) {
      case AF_INET:
        let address = bytes.loadUnaligned(as: sockaddr_in.self)
        return .v4(UInt32(bigEndian: address.sin_addr.s_addr), port: UInt16(bigEndian: address.sin_port))
      case AF_INET6:
        let address = bytes.loadUnaligned(as: sockaddr_in6.self)
        return Self.v6(
          address.sin6_addr, port: UInt16(bigEndian: address.sin6_port), scope: address.sin6_scope_id)
      case AF_UNIX:
        let path = bytes[min(2, Int(length))..<min(Int(length), bytes.count)].prefix { $0 != 0 }
        return .unix(path: String(decoding: path, as: UTF8.self))
      default: return nil
      }
    }
    guard let parsed else { return nil }
    // A socket for both families reports an IPv4 peer as ::ffff:a.b.c.d. Limits and logs need its real address.
    if case .v6(0, let low, let port, _) = parsed, low >> 32 == 0xFFFF {
      kind = .v4(UInt32(truncatingIfNeeded: low), port: port)
    } else {
      kind = parsed
    }
  }

  /// Calls `body` with the address as the system takes it.
  func withSystemAddress<R>(_ body: (UnsafePointer<sockaddr>, socklen_t) -> R) -> R {
    var storage = sockaddr_storage()
    let length = withUnsafeMutableBytes(of: &storage) { bytes in
      switch kind {
      case .v4(let number, let port):
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = number.bigEndian
        bytes.storeBytes(of: address, as: sockaddr_in.self)
        return MemoryLayout<sockaddr_in>.size
      case .v6(let high, let low, let port, let scope):
        var address = sockaddr_in6()
        address.sin6_family = sa_family_t(AF_INET6)
        address.sin6_port = port.bigEndian
        address.sin6_addr = Self.packed(high, low)
        address.sin6_scope_id = scope
        bytes.storeBytes(of: address, as: sockaddr_in6.self)
        return MemoryLayout<sockaddr_in6>.size
      case .unix(let path):
        bytes.storeBytes(of: sa_family_t(AF_UNIX), as: sa_family_t.self)
        let text = path.utf8.prefix(Self.longestPath)
        UnsafeMutableRawBufferPointer(rebasing: bytes[2...]).copyBytes(from: text)
        return 2 + text.count + 1
      }
    }
    return withUnsafePointer(to: &storage) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { body($0, socklen_t(length)) }
    }
  }
}
