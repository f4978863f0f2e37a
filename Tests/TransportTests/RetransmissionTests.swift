import TestSupport
import EventLoops
import Glibc
import Testing

@testable import Transport

@Suite(.oneCore) struct RetransmissionTests {
  private func longestPauseMs(_ socket: Socket) -> CInt? {
    var value: CInt = 0
    var length = socklen_t(MemoryLayout<CInt>.size)
    return getsockopt(socket.descriptor, CInt(IPPROTO_TCP), 44, &value, &length) == 0 ? value : nil
  }

  /// Linux before 6.15 knows no such limit, and goes on as it did.
  @Test func whatWasLostIsSentAgainSoonWhereTheSystemCanDoThat() {
    let socket = Socket(descriptor: Glibc.socket(AF_INET, CInt(SOCK_STREAM.rawValue), 0))
    let isKnown = longestPauseMs(socket) != nil
    socket.limitRetransmission(to: .seconds(2))
    #expect(longestPauseMs(socket) == (isKnown ? 2000 : nil))
    socket.limitRetransmission(to: .milliseconds(10))
    #expect(longestPauseMs(socket) == (isKnown ? 1000 : nil), "the least that it takes")
  }
}
