import TestSupport
import Bytes
import Foundation
import Telemetry
import Testing
import Transport

@testable import Broker

@Suite("Who comes to the wrong port", .oneCore)
struct MisdirectedRequestTests {
  @Test("An HTTP request at the Pulsar port is told where the admin API is")
  func request() throws {
    let request = ByteBuffer(string: "GET /admin/v2/tenants HTTP/1.1\r\n\r\n")
    let answer = try #require(MisdirectedRequest.answer(to: request, adminURL: "http://b:8080"))
    let text = String(decoding: answer.readableBytesView, as: UTF8.self)
    #expect(text.hasPrefix("HTTP/1.1 400 "))
    let parts = text.components(separatedBy: "\r\n\r\n")
    #expect(parts[1].hasSuffix(#"the admin API is at http://b:8080"}"#))
    #expect(text.contains("Content-Length: \(parts[1].utf8.count)\r\n"))
    #expect(MisdirectedRequest.answer(to: ByteBuffer(bytes: [0, 0, 0, 8]), adminURL: "") == nil)
    #expect(MisdirectedRequest.answer(to: ByteBuffer(), adminURL: "") == nil)
    #expect(MisdirectedRequest.name(of: request)?.contains("HTTP") == true)
    #expect(MisdirectedRequest.name(of: ByteBuffer(bytes: [0x16, 0x03, 0x01, 0x02]))?.contains("TLS") == true)
    #expect(MisdirectedRequest.name(of: ByteBuffer(bytes: [0, 0, 0, 8])) == nil)
  }

  @Test("Who looks whether the TLS port is open is no warning")
  func probe() {
    #expect(ClientSession.level(ofHandshake: TLSError.closedDuringHandshake) == .debug)
    #expect(ClientSession.level(ofHandshake: TLSError.notTLS("")) == .warning)
  }
}
