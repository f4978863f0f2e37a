import MeshOperations
import TestSupport
import Testing

@testable import Mesh

@Suite(.oneCore) struct KeyRotationTests {
  /// Tries every sequence of requests and confirmations, also those that interrupt each other.
  private func explore(_ rotation: KeyRotation, _ key: RegionKey, retired: Set<Int> = [], depth: Int) {
    guard depth > 0 else { return }
    for request: KeyRotation.Request? in [nil, .add, .retire, .replace] {
      var next = rotation
      do { if let request { try next.request(request, of: key) } else { next.confirm() } } catch { continue }
      let (before, after) = (rotation.stage, next.stage)
      if request == .replace, key != .internalCA {
        #expect(Set(before.trusted).isDisjoint(with: after.trusted))
      } else {
        #expect(before.trusted.contains(after.issuing) && after.trusted.contains(before.issuing))
        #expect(before == after || request == nil || rotation.isSettled)
      }
      #expect(retired.isDisjoint(with: after.trusted))
      explore(next, key, retired: retired.union(before.trusted).subtracting(after.trusted), depth: depth - 1)
    }
  }

  @Test(arguments: RegionKey.allCases) func consecutiveStepsWorkTogetherAndNoRetiredKeyReturns(key: RegionKey) {
    explore(KeyRotation(), key, depth: 6)
  }

  @Test func declaredGenerationsCanBeRepeatedButNotTakenBack() throws {
    var rotation = KeyRotation()
    for wanted in [[1], [1, 2], [1, 2], [2], [2], [2, 3], [4]] {
      try rotation.request(.trust(wanted), of: .ca)
      while !rotation.isSettled { rotation.confirm() }
      #expect(rotation.stage.trusted == wanted && rotation.stage.issuing == wanted[0])
    }
    for wanted in [[3], [3, 4], [5, 6], [4, 4]] {
      #expect(throws: MeshError.self) { try rotation.request(.trust(wanted), of: .ca) }
    }
    #expect(throws: MeshError.self) { try rotation.request(.trust([5]), of: .internalCA) }
    #expect(throws: MeshError.self) { try rotation.request(.retire, of: .ca) }
  }

  @Test func etcdRestartsWhenItsTrustChangesAndTheOldPrivateKeyIsDeleted() throws {
    var keys = try KeyRing(creatingFor: "us", title: "keys")
    let old = try keys.bytes("inside-ca.key")
    try keys.request(.replace, of: .internalCA)
    var restarts: [Bool] = []
    while !keys.isSettled {
      restarts.append(keys.needsEtcdRestart)
      let delivered = keys
      keys = try KeyRing(keys.values, title: "keys", region: "us")
      for _ in 1...2 { try keys.confirm(delivered) }
    }
    #expect(restarts == [true, false, true])
    #expect(!keys.values.values.contains(old))
  }
}
