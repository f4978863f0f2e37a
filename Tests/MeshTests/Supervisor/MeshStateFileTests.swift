import EventLoops
import Foundation
import TestSupport
import Testing

@testable import Mesh

@Suite(.oneCore) struct MeshStateFileTests {
  @Test func whatCannotBeReadIsNotMissing() throws {
    try TemporaryDirectory.with { temporary in
      let file = MeshStateFile(directory: MeshDirectory(path: temporary.path))
      let missing = try file.load()
      #expect(missing?.topologyFile == nil)
      try FileManager.default.createDirectory(atPath: temporary.file("mesh.json"), withIntermediateDirectories: false)
      let error = #expect(throws: (any Error).self) { try file.load() }
      #expect("\(error as Any)".contains("mesh.json"))
    }
  }

  @Test func theOperatorTrustsTheAuthorityOfTheMesh() throws {
    try TemporaryDirectory.with { temporary in
      let directory = MeshDirectory(path: temporary.path)
      let authority = directory.certificates + "/ca.crt"
      try FileManager.default.createDirectory(atPath: directory.certificates, withIntermediateDirectories: true)
      try Data().write(to: URL(fileURLWithPath: authority))
      #expect(directory.operatorIdentity.tls.trustRootsFile == authority)
    }
  }

  @Test func onlyProcessesThatAreOursAreFoundAgain() throws {
    try TemporaryDirectory.with { temporary in
      let directory = MeshDirectory(path: temporary.path)
      let file = MeshStateFile(directory: directory)
      let ours = try Waiting(directory.regionArguments("us"))
      let stranger = try Waiting(["another", "program"])
      defer { for waiting in [ours, stranger] { waiting.stop() } }
      var state = MeshState(topologyText: "regions: {}", topologyFile: "mesh.yaml")
      state.processes = [
        "us": ours.identity, "eu": stranger.identity,
        "ap": ProcessIdentity(number: ours.identity.number, birth: "another boot 1"),
      ]
      state.supervisor = stranger.identity
      try file.save(state)
      let loaded = try #require(try file.load())
      #expect(loaded.processes == ["us": ours.identity])
      #expect(loaded.supervisor == nil)
      #expect(loaded.topologyFile == "mesh.yaml")

      // The same file in a copy of the directory.
      let copy = MeshDirectory(path: temporary.file("copy"))
      try FileManager.default.createDirectory(atPath: copy.path, withIntermediateDirectories: false)
      try FileManager.default.copyItem(atPath: directory.stateFile, toPath: copy.stateFile)
      let copied = try #require(try MeshStateFile(directory: copy).load())
      #expect(copied.processes.isEmpty)
    }
  }

  @Test func whatTheFirstVersionWroteIsKnownByItsArguments() throws {
    try TemporaryDirectory.with { temporary in
      let directory = MeshDirectory(path: temporary.path)
      let ours = try Waiting(directory.regionArguments("us"))
      let stranger = try Waiting(directory.regionArguments("us"))
      defer { for waiting in [ours, stranger] { waiting.stop() } }
      let (first, second) = (ours.identity.number, stranger.identity.number)
      let text = """
        {"version": 1, "topologyText": "regions: {}", "topologyFile": "mesh.yaml", "supervisor": \(second),
         "processes": {"us": \(first), "eu": \(second)},
         "proxies": [{"from": "us", "to": "eu", "port": 40000}]}
        """
      try text.write(toFile: directory.stateFile, atomically: true, encoding: .utf8)
      let loaded = try #require(try MeshStateFile(directory: directory).load())
      #expect(loaded.processes == ["us": ours.identity])
      #expect(loaded.supervisor == nil)
      #expect(loaded.proxies.map(\.port) == [40000])
    }
  }

  @Test func aRegionThatWasNotWrittenDownIsFoundByItsFile() throws {
    try TemporaryDirectory.with { temporary in
      let directory = MeshDirectory(path: temporary.file("mesh"))
      try FileManager.default.createDirectory(atPath: directory.region("us"), withIntermediateDirectories: true)
      try Data().write(to: URL(fileURLWithPath: directory.regionConfiguration("us")))
      try FileManager.default.copyItem(atPath: directory.path, toPath: temporary.file("copy"))
      try FileManager.default.createSymbolicLink(
        atPath: temporary.file("link"), withDestinationPath: directory.path)
      let region = try Waiting(MeshDirectory(path: temporary.file("link")).regionArguments("us"))
      defer { region.stop() }
      #expect(try MeshProcessSearch(directory: directory).regions() == ["us": region.identity])
      let copy = MeshDirectory(path: temporary.file("copy"))
      #expect(try MeshProcessSearch(directory: copy).regions().isEmpty)
    }
  }

  /// A process that waits until it is stopped.
  private struct Waiting {
    let identity: ProcessIdentity
    private let process: ChildProcess

    init(_ arguments: [String]) throws {
      process = try ChildProcess("/bin/sh", ["-c", "echo; read line"] + arguments, input: .pipe, output: .pipe)
      _ = try process.read(through: 10)
      identity = try #require(try ProcessIdentity.find(process.processID))
    }

    func stop() { process.send(SIGKILL) }
  }
}
