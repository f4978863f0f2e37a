import TestSupport
import Bytes
import Testing

@testable import HTTP

/// What came out of a parser: everything until the end of the bytes or the first error, data in one piece.
struct Parsed: Equatable {
  var messages: [String] = []
  var error: HTTPError?

  static func requests(_ pieces: [ByteBuffer], limits: HTTPLimits = HTTPLimits()) -> Parsed {
    var parser = HTTPRequestParser(limits: limits)
    var parsed = Parsed()
    do {
      for piece in pieces {
        parser.receive(piece)
        while let part = try parser.next() {
          switch part {
          case .head(let head):
            let fields = head.headers.fields.map { "\($0.name)=\($0.value)" }.joined(separator: ",")
            parsed.messages.append("\(head.method) \(head.target) [\(fields)] ")
          case .data(let data): parsed.messages[parsed.messages.count - 1] += String(buffer: data)
          case .end(let trailers):
            parsed.messages[parsed.messages.count - 1] += ";" + trailers.fields.map(\.name).joined()
          }
        }
      }
    } catch {
      parsed.error = error
    }
    return parsed
  }

  static func requests(_ text: String, limits: HTTPLimits = HTTPLimits()) -> Parsed {
    requests([ByteBuffer(string: text)], limits: limits)
  }
}

@Suite("Requests out of bytes", .oneCore) struct HTTPRequestParserTests {
  static let valid = [
    "GET /a?b=c HTTP/1.1\r\nHost: x\r\nAccept:\t*/* \r\nEmpty:\r\n\r\n",
    "PUT /long HTTP/1.1\r\nHost: x\r\nContent-Length: 11\r\n\r\nhello world",
    "POST /c HTTP/1.1\r\ntransfer-encoding: Chunked\r\n\r\n5\r\nhello\r\n00a;x=\"y\"\r\n0123456789\r\n0\r\nSum: 1\r\n\r\n",
    "POST /d HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
    "\r\nOPTIONS * HTTP/1.0\r\n\r\n",
  ]

  @Test("Requests, one behind the other") func pipelined() {
    #expect(
      Parsed.requests(Self.valid.joined())
        == Parsed(messages: [
          "GET /a?b=c [Host=x,Accept=*/*,Empty=] ;", "PUT /long [Host=x,Content-Length=11] hello world;",
          "POST /c [transfer-encoding=Chunked] hello0123456789;Sum", "POST /d [Transfer-Encoding=chunked] ;",
          "OPTIONS * [] ;",
        ]))
    #expect(Parsed.requests("GET http://h:1/p?q HTTP/1.1\r\n\r\n").messages == ["GET /p?q [] ;"])
    #expect(Parsed.requests("GET HTTPS://h HTTP/1.1\r\n\r\n").messages == ["GET / [] ;"])
  }

  /// The cuts, and with them the calls, must not matter, also for what is damaged.
  @Test("Any cut of the bytes gives the same result; damage is an error at most", arguments: UInt64(1)...20)
  func cuts(seed: UInt64) {
    var random = SeededGenerator(seed)
    var limits = HTTPLimits()
    (limits.head, limits.fields, limits.chunkLine) = (90, 3, 12)
    for round in 0..<100 {
      var bytes: [UInt8] = []
      for _ in 0..<Int.random(in: 1...4, using: &random) {
        bytes += Array(Self.valid.randomElement(using: &random)?.utf8 ?? "".utf8)
      }
      for _ in 0..<(round % 4) {
        let place = Int.random(in: 0..<bytes.count, using: &random)
        switch Int.random(in: 0..<4, using: &random) {
        case 0: bytes[place] = UInt8.random(in: 0...255, using: &random)
        case 1: bytes.remove(at: place)
        case 2: bytes.insert(Array("\r\n :;0\0".utf8).randomElement(using: &random) ?? 0, at: place)
        default: bytes.removeSubrange(place..<min(bytes.count, place + 20))
        }
        if bytes.isEmpty { bytes = [0x0d] }
      }
      let used = round % 2 == 0 ? HTTPLimits() : limits
      let whole = Parsed.requests([ByteBuffer(bytes: bytes)], limits: used)
      #expect(Parsed.requests(bytes.map { ByteBuffer(bytes: [$0]) }, limits: used) == whole)
      var pieces: [ByteBuffer] = []
      var rest = bytes[...]
      while !rest.isEmpty {
        let length = Int.random(in: 1...min(30, rest.count), using: &random)
        pieces.append(ByteBuffer(bytes: rest.prefix(length)))
        rest = rest.dropFirst(length)
      }
      #expect(Parsed.requests(pieces, limits: used) == whole)
      if round % 4 == 0, used == HTTPLimits() { #expect(whole.error == nil) }
    }
  }

  @Test(
    "What two readers could take differently is refused",
    arguments: [
      ("GET / HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 1\r\n\r\na", 400),
      ("GET / HTTP/1.1\r\nContent-Length: 1, 1\r\n\r\na", 400), ("GET / HTTP/1.1\r\nContent-Length: +1\r\n\r\na", 400),
      ("GET / HTTP/1.1\r\nContent-Length: 0x1\r\n\r\na", 400), ("GET / HTTP/1.1\r\nContent-Length:\r\n\r\na", 400),
      ("GET / HTTP/1.1\r\nContent-Length: 99999999999999999999\r\n\r\n", 400),
      ("GET / HTTP/1.1\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", 400),
      ("GET / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", 400),
      ("GET / HTTP/1.1\r\nTransfer-Encoding: gzip, chunked\r\n\r\n", 501),
      ("GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\nTransfer-Encoding: identity\r\n\r\n", 501),
      ("GET / HTTP/1.1\r\nTransfer-Encoding: xchunked\r\n\r\n", 501), ("GET / HTTP/1.1\nHost: a\r\n\r\n", 400),
      ("GET / HTTP/1.1\r\nHost: a\n\r\n", 400), ("GET / HTTP/1.1\r\nHost: a\r\n\n", 400),
      ("GET / HTTP/1.1\r\nHost : a\r\n\r\n", 400), ("GET / HTTP/1.1\r\n Host: a\r\n\r\n", 400),
      ("GET / HTTP/1.1\r\nA: b\r\n c\r\n\r\n", 400), ("GET / HTTP/1.1\r\nA: b\r\r\n\r\n", 400),
      ("GET / HTTP/1.1\r\nA: b\0c\r\n\r\n", 400), ("GET / HTTP/1.1\r\nno colon\r\n\r\n", 400),
      ("GET / HTTP/1.1\r\n: b\r\n\r\n", 400), ("GET / HTTP/1.1\r\nHost: a\r\nhost: b\r\n\r\n", 400),
      ("GET  / HTTP/1.1\r\n\r\n", 400), ("GET / HTTP/1.1 \r\n\r\n", 400), ("GET /\r\n\r\n", 400),
      ("GET x HTTP/1.1\r\n\r\n", 400), ("G@T / HTTP/1.1\r\n\r\n", 400), ("GET /\u{7f} HTTP/1.1\r\n\r\n", 400),
      ("GET / http/1.1\r\n\r\n", 400), ("GET / HTTP/2.0\r\n\r\n", 505), ("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", 505),
      ("CONNECT a:1 HTTP/1.1\r\n\r\n", 501),
    ])
  func refused(_ text: String, status: Int) {
    #expect(Parsed.requests(text).error?.status == status)
  }

  @Test(
    "Chunks are read strictly",
    arguments: [
      "\r\n\r\n", ";x\r\n\r\n", "g\r\n", "-1\r\na\r\n", "0x1\r\na\r\n", "1 \r\na\r\n", "1\na\r\n", "1\r\nab\r\n",
      "1\r\na\n0\r\n\r\n", "1;a\0\r\na\r\n", "fffffffffffffffff\r\n", "1;a\r\r\na\r\n", "0\r\nA : b\r\n\r\n",
      "1;" + String(repeating: "x", count: 300) + "\r\na\r\n",
    ])
  func chunks(_ body: String) {
    let parsed = Parsed.requests("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" + body)
    #expect(parsed.error?.status == 400)
  }

  @Test("Heads have limits") func limits() {
    var limits = HTTPLimits()
    (limits.head, limits.fields) = (60, 2)
    let path = "/" + String(repeating: "x", count: 60)
    #expect(Parsed.requests("GET \(path)", limits: limits).error?.status == 414)
    #expect(Parsed.requests("GET / HTTP/1.1\r\nA: \(path)", limits: limits).error?.status == 431)
    #expect(Parsed.requests("GET / HTTP/1.1\r\nA: a\r\nB: b\r\nC: c\r\n", limits: limits).error?.status == 431)
    #expect(Parsed.requests("GET / HTTP/1.1\r\nA: a\r\nB: b\r\n\r\n", limits: limits).error == nil)
  }
}

/// The same numbers for the same seed.
struct SeededGenerator: RandomNumberGenerator {
  private var state: UInt64

  init(_ seed: UInt64) { state = seed }

  mutating func next() -> UInt64 {
    state &+= 0x9e37_79b9_7f4a_7c15
    var mixed = state
    mixed = (mixed ^ mixed >> 30) &* 0xbf58_476d_1ce4_e5b9
    mixed = (mixed ^ mixed >> 27) &* 0x94d0_49bb_1331_11eb
    return mixed ^ mixed >> 31
  }
}
