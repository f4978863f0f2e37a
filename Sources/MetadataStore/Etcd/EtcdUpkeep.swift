import EventLoops
import Telemetry

/// What etcd, and the connections to it, need from time to time. Every process with a store does it, so that it does not
/// depend on any of them: history is forgotten, certificates are read again that were renewed, and a quota that is nearly used up
/// is told.
final class EtcdUpkeep: Sendable {
  private let task: Task<Void, Never>
  private let watch: Task<Void, Never>
  private let renewal: Task<Void, Never>
  private let lastFill: NIOLockedValueBox<MetadataFill?>

  /// How full the fullest member was; nil: none has said it.
  var fill: MetadataFill? { lastFill.withLockedValue { $0 } }

  init(client: EtcdClient, keys: EtcdKeys, logger: Logger) {
    let lastFill = NIOLockedValueBox<MetadataFill?>(nil)
    self.lastFill = lastFill
    // A member that does not answer delays nothing else.
    watch = Task(on: client.eventLoop) {
      var quota = EtcdQuota()
      while !Task.isCancelled {
        let fill = await client.readFill()
        lastFill.withLockedValue { $0 = fill }
        if let fill, quota.isNews(fill, .now) {
          logger.warning(
            "etcd has used most of its storage quota and will reject writes when it is full; compact and "
              + "defragment etcd, or raise the quota",
            metadata: ["bytes": "\(fill.bytes)", "quota": "\(fill.quota)", "percent": "\(Int(fill.share * 100))"])
        }
        do { try await pause(for: client.configuration.quotaInterval) } catch { return }
      }
    }
    // Apart from the calls, which wait for as long as etcd refuses the old certificate.
    renewal = Task(on: client.eventLoop) {
      while true {
        do { try await pause(for: client.configuration.upkeepInterval) } catch { return }
        do {
          if try await NIOThreadPool.singleton.runIfActive({ try client.reloadCertificates() }) {
            logger.info("reloaded etcd certificates")
          }
        } catch {
          logger.warning(
            "failed to reload etcd certificates; keeping the current ones", metadata: ["error": "\(error)"])
        }
      }
    }
    task = Task(on: client.eventLoop) {
      var compaction = EtcdCompaction(age: client.configuration.historyAge)
      while true {
        do { try await pause(for: client.configuration.upkeepInterval) } catch { return }
        guard compaction.isDue(.now) else { continue }
        do {
          var look = EtcdRangeRequest()
          look.key = keys.record("/")
          let revision = try await client.call(.range, look).header.revision
          guard let old = compaction.reached(revision, .now) else { continue }
          var request = EtcdCompactionRequest()
          request.revision = old
          _ = try await client.call(.compact, request)
          compaction.finished(isPermitted: true)
        } catch EtcdFailure.refused(.permissionDenied, _) {
          guard compaction.finished(isPermitted: false) else { continue }
          logger.warning(
            "etcd denied permission to compact its history, so the history will grow until it fills the "
              + "storage quota; start etcd with --auto-compaction-retention=1h, or grant this client etcd's root "
              + "role")
        } catch EtcdFailure.refused(.outOfRange, _) {
          // Another process did it, or the cluster was restored from an older state.
        } catch {
          if Task.isCancelled { return }
          logger.warning("failed to compact etcd history; retrying", metadata: ["error": "\(error)"])
        }
      }
    }
  }

  deinit { end() }

  func end() {
    task.cancel()
    watch.cancel()
    renewal.cancel()
  }
}
