import Bytes
import TestSupport
import Testing

@testable import ObjectStore

/// Each case names its seed.
@Suite(.oneCore) struct FormatTests {
  struct Generator: RandomNumberGenerator {
    var state: UInt64

    mutating func next() -> UInt64 {
      state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      return state ^ (state >> 29)
    }

    mutating func text(from pieces: [String]) -> String {
      (0..<Int.random(in: 0...8, using: &self)).compactMap { _ in pieces.randomElement(using: &self) }.joined()
    }

    mutating func element(depth: Int) -> XMLElement {
      XMLElement(
        name: "n" + text(from: ["a", "-"]),
        text: text(from: ["<", ">", "&", "&amp;", "\"", "é", "\u{301}", " ", "]]>"]),
        children: (0..<Int.random(in: 0...depth, using: &self)).map { _ in element(depth: depth - 1) })
    }
  }

  @Test(arguments: 1...4 as ClosedRange<UInt64>) func readsOnlyCompleteXML(seed: UInt64) {
    var generator: Generator = Generator(state: seed)
    for _ in 0..<100 {
      let element: XMLElement = generator.element(depth: 3)
      var bytes: [UInt8] = Array(element.encoded.utf8)
      #expect(XMLReader.read(ByteBuffer(bytes: bytes)) == element)
      let index: Int = Int.random(in: bytes.indices, using: &generator)
      #expect(XMLReader.read(ByteBuffer(bytes: bytes[..<index])) == nil)
      bytes[index] = 0xff
      #expect(XMLReader.read(ByteBuffer(bytes: bytes)) != element)
    }
  }

  @Test func readsAndRejectsXMLFeatures() {
    let text: String = #"<?xml version="1.0"?><!-- c --><s:a x=">"><![CDATA[<]]>&#x41;&#66;<b/></s:a>"#
    #expect(
      XMLReader.read(ByteBuffer(string: text)) == XMLElement(name: "a", text: "<AB", children: [.init(name: "b")]))
    let deep: String = String(repeating: "<a>", count: 99) + String(repeating: "</a>", count: 99)
    for invalid in ["<!DOCTYPE a><a/>", "<a>&x;</a>", "<a>&#xD800;</a>", "<a></b>", "<a/><a/>", deep] {
      #expect(XMLReader.read(ByteBuffer(string: invalid)) == nil)
    }
  }

  @Test(arguments: 1...4 as ClosedRange<UInt64>) func readsTimesAndRanges(seed: UInt64) {
    var generator: Generator = Generator(state: seed)
    for _ in 0..<500 {
      let ms: Int64 = Int64.random(in: 0...9_999_999_999, using: &generator) * 1000
      #expect(WireTime.read(WireTime.http(ms)) == ms)
      #expect(ContentRange("bytes 0-\(ms)/\(ms + 1)")?.range == 0..<ms + 1)
      let text: String = "bytes " + generator.text(from: ["0", "7", "-", "/", "*", "\(Int64.max)"])
      if let header = ContentRange(text) {
        #expect(header.range.lowerBound >= 0 && header.range.upperBound <= header.total)
      }
    }
  }
}
