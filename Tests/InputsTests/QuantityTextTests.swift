import TestSupport
import Inputs
import Testing

@Suite(.oneCore) struct QuantityTextTests {
  @Test(arguments: [
    ("0", 0), ("512", 512), ("+3", 3), ("25MB", 25 << 20), ("2.5g", 5 << 29), ("7 M", 7 << 20), ("64kib", 64 << 10),
    ("3T", 3 << 40), ("1 byte", 1), ("0.5k\r", 512),
  ])
  func sizes(text: String, bytes: Int64) throws {
    #expect(try SizeText.read(text) == bytes)
  }

  @Test(arguments: [
    ("large", "invalid size `large`; use 4096, 100k, 10M, 1.5G or 3T"),
    ("5mbit", "invalid size `5mbit`: unknown unit `mbit`; use 4096, 100k, 10M, 1.5G or 3T"),
    ("99999999999T", "`99999999999T` is too large; use 4096, 100k, 10M, 1.5G or 3T"),
    ("-5", "invalid size `-5`; use 4096, 100k, 10M, 1.5G or 3T"),
  ])
  func sizesThatAreNone(text: String, message: String) {
    #expect { try SizeText.read(text) } throws: { "\($0)" == message }
  }

  @Test(arguments: [
    ("800", 800), ("1gbit", 125_000_000), ("20mbit", 2_500_000), ("40MB/s", 40_000_000), ("3kB", 3000),
    ("200Mbps", 25_000_000), ("200mbps", 25_000_000), ("10Gb/s", 1_250_000_000), ("16Mb", 2_000_000),
    ("16 Mbit/s", 2_000_000), ("9MBps", 9_000_000), ("2.5Gbps", 312_500_000),
  ])
  func rates(text: String, bytes: Int64) throws {
    #expect(try RateText.read(text) == bytes)
    #expect(try RateText.readForEmulation(text) == bytes)
  }

  @Test(arguments: ["100mb", "100 mb/s", "100000kb"]) func anEmulatedLinkReadsSmallLettersAsBytes(text: String) throws {
    #expect(try RateText.readForEmulation(text) == 100_000_000)
  }

  @Test(arguments: [
    ("30mb", "`30mb` is ambiguous: it could mean bits or bytes; use 30mbit or 30MB"),
    ("30M", "`30M` is ambiguous: it could mean bits or bytes; use 30mbit or 30MB"),
    ("fast", "invalid rate `fast`; use 100mbit, 1gbit or 40MB"),
    ("3 knots", "invalid rate `3 knots`: unknown unit `knots`; use 100mbit, 1gbit or 40MB"),
    ("0", "`0` is less than one byte per second; use 100mbit, 1gbit or 40MB"),
  ])
  func ratesThatAreNone(text: String, message: String) {
    #expect { try RateText.read(text) } throws: { "\($0)" == message }
  }
}
