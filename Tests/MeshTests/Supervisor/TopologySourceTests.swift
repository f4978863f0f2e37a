import Foundation
import TestSupport
import Testing

@testable import Mesh

@Suite(.oneCore) struct TopologySourceTests {
  @Test func theExampleIsTheMeshOfTheQuickStart() throws {
    let tests: String = URL(fileURLWithPath: #filePath).deletingLastPathComponent().path
    let shipped: TopologySource = try TopologySource.read(tests + "/../../../topologies/two-region.yaml")
    let example: Topology = try TopologyFile.parse(TopologySource.example, file: "example")
    #expect(try TopologyFile.parse(shipped.text, file: shipped.file) == example)
  }

  @Test func theExampleIsWrittenOnceAndCanBeEdited() throws {
    try TemporaryDirectory.with { temporary in
      let directory: MeshDirectory = MeshDirectory(path: temporary.file("mesh"))
      let first: TopologySource = try TopologySource.standard(in: directory) { _ in }
      #expect(first.text == TopologySource.example)
      try MeshStateFile(directory: directory).save(MeshState(topologyText: first.text, topologyFile: first.file))
      try Data("edited".utf8).write(to: URL(fileURLWithPath: first.file))
      let second: TopologySource = try TopologySource.standard(in: directory) { _ in }
      #expect(second.text == "edited")
    }
  }

  @Test func theExampleDoesNotReplaceAnotherMesh() throws {
    try TemporaryDirectory.with { temporary in
      let directory: MeshDirectory = MeshDirectory(path: temporary.path)
      try MeshStateFile(directory: directory).save(MeshState(topologyText: "own", topologyFile: "own.yaml"))
      let source: TopologySource = try TopologySource.standard(in: directory) { _ in }
      #expect(source.text == "own" && source.file == "own.yaml")
    }
  }
}
