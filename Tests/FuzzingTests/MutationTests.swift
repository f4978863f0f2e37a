import Foundation
import Fuzzing
import TestSupport
import Testing

/// Checks the properties of the fuzz targets on mutated seeds, without libFuzzer. A broken property traps.
@Suite(.oneCore)
struct MutationTests {
  @Test(arguments: [
    FuzzTarget.xml, .avro, .descriptors, .pattern, .link, .offload, .view, .credentials, .election, .transaction, .pack,
    .manifest, .runs,
  ])
  func propertiesHoldForMutatedSeeds(_ target: FuzzTarget) throws {
    let folder = URL(filePath: #filePath + "/../../Fuzzing/Corpus/\(target)").standardized
    let names = try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted()
    let seeds = try names.map { Array(try Data(contentsOf: folder.appending(path: $0))) }
    let seed = ProcessInfo.processInfo.environment["MERIDIAN_FUZZ_SEED"].flatMap { UInt64($0) } ?? 1
    var mutator = Mutator(seeds: seeds, seed: seed)
    let accepted = (0..<500).count { _ in (try? target.feed(mutator.next())) != nil }
    #expect((10..<500).contains(accepted), "seed \(seed): the inputs must reach both the properties and the refusals")
  }
}
