import TestSupport
import Testing

@testable import Bytes

@Suite(.oneCore) struct ByteBufferTests {
  /// A buffer and what it should hold.
  struct Model {
    var buffer = ByteBuffer()
    var bytes: [UInt8] = []
    var reader = 0

    var readable: ArraySlice<UInt8> { bytes[reader...] }

    var isRight: Bool {
      Array(buffer.readableBytesView) == Array(readable) && buffer.readerIndex == reader
        && buffer.writerIndex == bytes.count && buffer.capacity >= bytes.count
    }

    mutating func append(_ more: [UInt8]) { bytes += more }
  }

  /// Buffers, their copies and slices are used at random; none may see what another writes.
  @Test(arguments: 0..<20 as Range<UInt64>) func behavesAsAnArrayOfItsOwn(seed: UInt64) {
    var chance = SeededGenerator(seed: seed)
    var models = [Model()]
    for _ in 0..<400 {
      let index = Int.random(in: 0..<models.count, using: &chance)
      step(&models[index], &chance)
      if chance.next() % 4 == 0 {
        let other = branch(models[index], &chance)
        if models.count < 6 { models.append(other) } else { models[Int(chance.next() % 6)] = other }
      }
      if models.count > 1, chance.next() % 8 == 0 { models.remove(at: Int(chance.next() % UInt64(models.count))) }
      guard models.allSatisfy(\.isRight) else {
        Issue.record("A buffer differs from its model")
        return
      }
    }
  }

  private func step(_ model: inout Model, _ chance: inout SeededGenerator) {
    let some = (0..<Int.random(in: 0...40, using: &chance)).map { _ in UInt8.random(in: 0...255, using: &chance) }
    switch chance.next() % 16 {
    case 0:
      let value = UInt32.random(in: 0...(.max), using: &chance)
      model.buffer.writeInteger(value)
      model.append(withUnsafeBytes(of: value.bigEndian) { Array($0) })
    case 1:
      let value = Int64.random(in: .min...(.max), using: &chance)
      model.buffer.writeInteger(value, endianness: .little)
      model.append(withUnsafeBytes(of: value.littleEndian) { Array($0) })
    case 2:
      model.buffer.writeMultipleIntegers(UInt8(7), Int16(-2), UInt32(3))
      model.append([7, 0xFF, 0xFE, 0, 0, 0, 3])
    case 3:
      model.buffer.writeBytes(some)
      model.append(some)
    case 4:
      model.buffer.writeBytes(AnySequence(some))
      model.append(some)
    case 5 where model.bytes.count < 500:
      model.buffer.writeImmutableBuffer(model.buffer)
      model.append(Array(model.readable))
    case 6:
      let count = model.buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: some.count) {
        $0.copyBytes(from: some)
        return some.count
      }
      #expect(count == some.count)
      model.append(some)
    case 7:
      let bytes = model.buffer.readBytes(length: some.count)
      #expect(bytes == (some.count > model.readable.count ? nil : read(&model, some.count)))
    case 8:
      let value = model.buffer.readInteger(as: UInt16.self)
      #expect(value == (model.readable.count < 2 ? nil : read(&model, 2).reduce(0) { $0 << 8 | UInt16($1) }))
    case 9:
      let values = model.buffer.readMultipleIntegers(endianness: .little, as: (UInt8, UInt16).self)
      guard model.readable.count >= 3 else { return #expect(values == nil) }
      let bytes = read(&model, 3)
      #expect(values?.0 == bytes[0])
      #expect(values?.1 == UInt16(bytes[1]) | UInt16(bytes[2]) << 8)
    case 10:
      #expect(model.buffer.discardReadBytes() == (model.reader > 0))
      model.bytes.removeFirst(model.reader)
      model.reader = 0
    case 11 where model.bytes.count >= 4:
      let place = Int.random(in: 0...model.bytes.count - 4, using: &chance)
      model.buffer.setInteger(0x0102_0304 as UInt32, at: place)
      model.bytes.replaceSubrange(place..<place + 4, with: [1, 2, 3, 4])
    case 12 where model.bytes.count >= some.count:
      let place = Int.random(in: 0...model.bytes.count - some.count, using: &chance)
      model.buffer.setBuffer(ByteBuffer(bytes: some), at: place)
      model.bytes.replaceSubrange(place..<place + some.count, with: some)
    case 13:
      model.buffer.withUnsafeMutableReadableBytes { bytes in for index in bytes.indices { bytes[index] ^= 1 } }
      for index in model.reader..<model.bytes.count { model.bytes[index] ^= 1 }
    case 14 where chance.next() % 4 == 0:
      model.buffer.clear()
      model = Model(buffer: model.buffer)
    default:
      model.buffer.reserveCapacity(minimumWritableBytes: some.count)
      #expect(model.buffer.writableBytes >= some.count)
    }
  }

  private func read(_ model: inout Model, _ count: Int) -> [UInt8] {
    defer { model.reader += count }
    return Array(model.readable.prefix(count))
  }

  /// A copy or a slice that goes its own way.
  private func branch(_ model: Model, _ chance: inout SeededGenerator) -> Model {
    var copy = model
    let length = Int.random(in: 0...model.readable.count, using: &chance)
    switch chance.next() % 4 {
    case 0:
      let at = model.reader + Int.random(in: 0...model.readable.count - length, using: &chance)
      let slice = model.buffer.getSlice(at: at, length: length)
      return Model(buffer: slice ?? ByteBuffer(repeating: 9, count: 9), bytes: Array(model.bytes[at..<at + length]))
    case 1:
      copy.buffer.moveReaderIndex(forwardBy: length)
      copy.reader += length
    case 2:
      copy.buffer.moveWriterIndex(to: copy.reader + length)
      copy.bytes.removeLast(copy.readable.count - length)
    default: break
    }
    return copy
  }

  @Test func thereIsNothingOutsideOfTheReadableBytes() {
    var buffer = ByteBuffer(bytes: 0..<10)
    buffer.moveReaderIndex(to: 3)
    for (index, length) in [(0, 1), (2, 1), (3, 8), (10, 1), (11, 0), (-1, 2), (3, -1), (Int.max, 1), (5, Int.max)] {
      #expect(buffer.getBytes(at: index, length: length) == nil)
      #expect(buffer.getSlice(at: index, length: length) == nil)
      #expect(buffer.getString(at: index, length: length) == nil)
    }
    for index in [Int.min, -1, 2, 7, 10, Int.max] { #expect(buffer.getInteger(at: index, as: UInt32.self) == nil) }
    #expect(buffer.getInteger(at: 6, as: UInt32.self) == 0x0607_0809)
    #expect(buffer.readSlice(length: 8) == nil)
    #expect(buffer.readSlice(length: 7) == ByteBuffer(bytes: 3..<10))
    #expect(buffer.readInteger(as: UInt8.self) == nil)
  }

  @Test func memoryIsSharedUntilSomeoneWrites() {
    func place(_ buffer: ByteBuffer) -> UnsafeRawPointer? { buffer.withUnsafeReadableBytes { $0.baseAddress } }
    var buffer = ByteBuffer(repeating: 1, count: 100)
    let first = place(buffer)
    buffer.setInteger(2 as UInt8, at: 0)
    #expect(place(buffer) == first)
    var slice = buffer.readSlice(length: 10)
    #expect(slice.flatMap(place) == first)
    slice?.setInteger(3 as UInt8, at: 0)
    #expect(slice.flatMap(place) != first)
    #expect(place(buffer) == first.map { $0 + 10 })
    slice = nil
    buffer.discardReadBytes()
    #expect(place(buffer) == first)
  }

  @Test func textIsItsBytes() {
    var buffer = ByteBuffer(string: "Grüße")
    buffer.writeStaticString(" 🌍")
    #expect(buffer.readableBytes == 12)
    #expect(String(buffer: buffer) == "Grüße 🌍")
    #expect(buffer.readString(length: 3) == "Gr\u{FFFD}")
    #expect(Array(buffer: buffer).first == 0xBC)
  }

  @Test func aViewHasTheIndicesOfItsBuffer() {
    var buffer = ByteBuffer(string: "--one\ntwo")
    buffer.moveReaderIndex(forwardBy: 2)
    let view = buffer.readableBytesView
    #expect(view.startIndex == 2)
    #expect(view.firstIndex(of: UInt8(ascii: "\n")) == 5)
    #expect(view.firstIndex(of: UInt8(ascii: "-")) == nil)
    #expect(String(decoding: view[..<5], as: UTF8.self) == "one")
    #expect(Array(view[6...]) == Array("two".utf8))
    #expect(view[6...] == ByteBuffer(string: "two").readableBytesView[...])
  }

  @Test func anEmptyBufferHasAPlace() {
    #expect(ByteBuffer().withUnsafeReadableBytes { $0.baseAddress != nil && $0.isEmpty })
    #expect(ByteBuffer() == ByteBuffer(capacity: 10))
    #expect(Set([ByteBuffer(), ByteBuffer(string: ""), ByteBuffer(string: "a")]).count == 2)
  }
}
