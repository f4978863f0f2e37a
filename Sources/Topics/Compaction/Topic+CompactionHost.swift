import Catalog
import Compaction
import Statistics

extension Topic: CompactionHost {
  package var logEpoch: Int { writer.logEpoch }

  package var hasOtherRegions: Bool { !policies.plan.remoteClusters.isEmpty || !watermarks.isEmpty }

  package var hasSeveralOrigins: Bool { watermarks.count + (localCounters.messages > 0 ? 1 : 0) > 1 }

  package var areRegionsConnected: Bool {
    let running: [String: any TopicReplicator] = replicators.running
    return fence?.home.heldRegions.isEmpty != false
      && policies.plan.remoteClusters.allSatisfy { running[$0]?.stats().connected == true }
  }
}
