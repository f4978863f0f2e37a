import Statistics

/// Finds indirect destinations that no working path leads to. An origin sees only its own links, so without a backlog it cannot
/// detect that a later hop has failed.
struct BrokenPaths {
  private typealias Hop = (from: String, to: String, downMs: Double)

  private let statuses: [String: RegionStatus]

  init(current: [RegionStatus]) { statuses = Dictionary(current.map { ($0.region, $0) }) { first, _ in first } }

  /// The status with these destinations marked as blocked.
  func marking(_ status: RegionStatus) -> RegionStatus {
    var marked: RegionStatus = status
    for state in status.namespaces {
      for to in state.destinations where state.relay?.paths[to] != nil {
        guard let hop = failedHop(from: status.region, to: to, in: state) else { continue }
        let reason: String = "no path: the link from \(hop.from) to \(hop.to) is down"
        if let row = status.report.namespaces.firstIndex(where: { $0.to == to && $0.namespace == state.namespace }) {
          marked.report.namespaces[row].block(because: reason)
        }
        guard let index = status.report.links.firstIndex(where: { $0.to == to && $0.state != .down }) else { continue }
        var link: LinkLag = marked.report.links[index]
        if link.state != .blocked {
          link.sinceMs = Int64(exactly: Double(status.report.asOfMs) - hop.downMs) ?? status.report.asOfMs
          link.history.append(LinkLag.Change(atMs: link.sinceMs, state: .blocked, reason: reason))
        }
        (link.state, link.reason) = (.blocked, reason)
        marked.report.links[index] = link
      }
    }
    return marked
  }

  /// A link whose failure cuts off the destination; nil if a path works, or may work through a region that does not report.
  private func failedHop(from source: String, to destination: String, in state: NamespaceState) -> Hop? {
    var (queue, reached, failed): ([String], Set<String>, [Hop]) = ([source], [source], [])
    while let region = queue.popLast() {
      guard region != destination, let status = statuses[region],
        let position = status.state(of: state.namespace)?.relay
      else { return nil }
      for next in position.neighbors where state.destinations.contains(next) {
        if let link = status.report.links.first(where: { $0.to == next && $0.state == .down }) {
          failed.append((region, next, max(0, Double(status.report.asOfMs) - Double(link.sinceMs))))
        } else if reached.insert(next).inserted {
          queue.append(next)
        }
      }
    }
    let planned: [String] = (state.relay?.paths[destination] ?? []) + [destination]
    failed.removeAll { reached.contains($0.to) }
    return failed.first { planned.contains($0.to) } ?? failed.first
  }
}
