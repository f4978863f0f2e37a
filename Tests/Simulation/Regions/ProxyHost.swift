import EventLoops
import Region

/// A region's real proxy, which is its public address.
enum ProxyHost {
  static func name(in region: String) -> String { "\(region)-proxy" }

  /// Faults reach it as they do any other machine of the region.
  static func start(in region: RegionLife) {
    guard !region.isLost else { return }
    let machine = Machine(name(in: region.name), in: region.name, region.internet)
    region.guests.append(machine)
    machine.persist {
      var proxy = ProxyProcess()
      (proxy.adminPort, proxy.bindAddress) = (nil, "127.0.0.1")
      region.proxy = try await proxy.start(
        metadata: MetadataClient(region.metadata, machine), group: machine.process,
        logger: region.stage.logger(machine.name))
    }
  }
}
