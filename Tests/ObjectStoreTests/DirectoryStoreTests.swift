import Bytes
import Glibc
import TestSupport
import Testing

@testable import ObjectStore

@Suite(.oneCore) struct DirectoryStoreTests {
  let data: ByteBuffer = ByteBuffer(string: "data")

  @Test func resumesAnUploadAndLeavesNothingBehind() async throws {
    let directory: TemporaryDirectory = try TemporaryDirectory()
    defer { directory.remove() }
    let first: DirectoryStore = try DirectoryStore(path: directory.file("new/root"))
    let upload: MultipartUpload = try await first.beginUpload("a/b.c")
    let part: UploadedPart = try await first.uploadPart(1, of: upload, ByteBuffer(repeating: 48, count: 5 << 20))
    let store: DirectoryStore = try DirectoryStore(path: directory.file("new/root"))
    #expect(try await store.listUploads(prefix: "a/b.c", page: nil).items.map(\.upload) == [upload])
    #expect(try await store.listParts(of: upload) == [part])
    #expect(try await store.list(prefix: "", page: nil).items.isEmpty)
    try await store.complete(upload, parts: [part, store.uploadPart(2, of: upload, data)])
    #expect(try await String(buffer: store.read("a/b.c", range: (5 << 20 - 1)..<(6 << 20))) == "0data")
    #expect(await storeError { try await store.listParts(of: upload) }?.kind == .notFound)
    try await store.abort(store.beginUpload("x/y/z"))
    for _ in 1...2 { try await store.delete("a/b.c") }
    #expect(try Files.names(in: directory.file("new/root")).isEmpty)
    #expect(await storeError { try await store.size(of: "a/b.c") }?.kind == .notFound)
    directory.remove()
    #expect(await storeError { try await store.size(of: "a/b.c") }?.kind == .invalid)
  }

  @Test func listsPagesInByteOrder() async throws {
    let directory: TemporaryDirectory = try TemporaryDirectory()
    defer { directory.remove() }
    let store: DirectoryStore = try DirectoryStore(path: directory.path, pageSize: 2)
    let keys: [String] = ["a-b", "a/b/c", "a/b/d", "a/c", "a0", "b/a", "c"]
    for key in keys.reversed() { try await store.put(key, data) }
    for prefix in ["", "a", "a/", "a/b/c", "none/"] {
      var (listed, next): ([String], String?) = ([], nil)
      repeat {
        let page: ObjectPage<StoredObject> = try await store.list(prefix: prefix, page: next)
        (listed, next) = (listed + page.items.map(\.key), page.next)
      } while next != nil
      #expect(listed == keys.filter { $0.hasPrefix(prefix) })
    }
  }

  @Test func listsAHugeDirectoryInFewPages() async throws {
    let directory: TemporaryDirectory = try TemporaryDirectory()
    defer { directory.remove() }
    let keys: [String] = (0..<2400).map(String.init).sorted()
    for key in keys { try Files.withFile(directory.file(key), O_WRONLY | O_CREAT) { _ in } }
    let store: DirectoryStore = try DirectoryStore(path: directory.path)
    let first: ObjectPage<StoredObject> = try await store.list(prefix: "", page: nil)
    let second: ObjectPage<StoredObject> = try await store.list(prefix: "", page: first.next)
    #expect((first.items + second.items).map(\.key) == Array(keys[..<2200]))
  }

  @Test(arguments: ["", "/a", "a//b", "../a", "a/.b", "a/", "a\0"]) func rejectsInvalidKeys(key: String) async throws {
    let directory: TemporaryDirectory = try TemporaryDirectory()
    defer { directory.remove() }
    let store: DirectoryStore = try DirectoryStore(path: directory.file("root"))
    #expect(await storeError { try await store.put(key, data) }?.kind == .invalid)
  }
}
