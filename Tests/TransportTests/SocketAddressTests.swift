import TestSupport
import Bytes
import Testing

@testable import Transport

@Suite(.oneCore) struct SocketAddressTests {
  @Test(arguments: [
    ("127.0.0.1", "[IPv4]127.0.0.1:6650"), ("::1", "[IPv6]::1:6650"), ("2001:DB8:0::7", "[IPv6]2001:db8::7:6650"),
  ])
  func textAndBackAgain(_ text: String, _ description: String) throws {
    let address = try SocketAddress(ipAddress: text, port: 6650)
    #expect(address.description == description)
    #expect(address.port == 6650 && address.pathname == nil)
    let again = address.withSystemAddress { pointer, length in
      Socket.readAddress { place, room in
        UnsafeMutableRawPointer(place).copyMemory(from: pointer, byteCount: Int(length))
        room.pointee = length
        return true
      }
    }
    #expect(again == address)
  }

  @Test func packedBytes() throws {
    #expect(try SocketAddress(packedIPAddress: ByteBuffer(bytes: [10, 0, 0, 255]), port: 1).ipAddress == "10.0.0.255")
    let last = ByteBuffer(bytes: [UInt8](repeating: 0, count: 15) + [1])
    #expect(try SocketAddress(packedIPAddress: last, port: 1) == SocketAddress(ipAddress: "::1", port: 1))
    #expect(throws: SocketAddressError.self) {
      try SocketAddress(packedIPAddress: ByteBuffer(bytes: [1, 2, 3]), port: 1)
    }
  }

  @Test(arguments: ["", "localhost", "1.2.3", "1.2.3.4.5", "127.0.0.1\0", "fe80::1%eth0", " 127.0.0.1"])
  func whatIsNoAddressIsRefused(_ text: String) {
    #expect(throws: SocketAddressError.notAnAddress(text)) { try SocketAddress(ipAddress: text, port: 1) }
  }

  @Test func pathsOfSockets() throws {
    let address = try SocketAddress(unixDomainSocketPath: "/tmp/x")
    #expect(address.description == "[UDS]/tmp/x" && address.port == nil && address.ipAddress == nil)
    for path in ["", String(repeating: "x", count: 108), "a\0"] {
      #expect(throws: SocketAddressError.invalidPath(path)) { try SocketAddress(unixDomainSocketPath: path) }
    }
  }
}
