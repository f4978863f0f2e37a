import TestSupport
import Testing

@testable import Topics

@Suite(.oneCore) struct SendSizeTests {
  /// The publish path copies it three times for each message.
  @Test func aSendIsCopiedWithoutACall() { #expect(MemoryLayout<PublishRun.Send>.size <= 128) }
}
