import Commands
import EventLoops
import Inputs
import Mesh

/// `meridian mesh wan`: changes the emulated WAN between two regions while it carries traffic.
struct MeshWANCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "wan", abstract: "Change the emulated WAN between two regions of the local mesh.",
    discussion: """
      Examples:

        meridian mesh wan us eu --rtt 150ms --jitter 5ms --bandwidth 100mbit
        meridian mesh wan us eu --cut        nothing passes, connections stay open
        meridian mesh wan us eu --heal
        meridian mesh wan us eu --reset      every connection ends with a TCP reset
        meridian mesh wan us eu --cut --one-way   only what us sends to eu is lost
      """)

  @Argument(help: "One of the two regions; with --one-way, the sending region.") var from: String
  @Argument(help: "Second region.") var to: String
  @OptionGroup var mesh: LocalMeshOptions
  @Option(help: "Round-trip time, such as 150ms. A number without a unit means milliseconds.") var rtt: String?
  @Option(help: "Maximum random delay added in each direction. A number without a unit means milliseconds.") var jitter:
    String?
  @Option(help: "Bandwidth in each direction, such as 100mbit or 40MB; 0 removes the limit.") var bandwidth: String?
  @Flag(help: "Block all traffic, as in a network partition.") var cut = false
  @Flag(help: "End the network partition that --cut started.") var heal = false
  @Flag(help: "Reset all TCP connections between the two regions.") var reset = false
  @Flag(name: .customLong("one-way"), help: "Apply the change only to traffic from the first region to the second.")
  var oneWay = false

  func validate() throws {
    guard !(cut && heal) else { throw ValidationError("specify either --cut or --heal") }
    guard cut || heal || reset || rtt != nil || jitter != nil || bandwidth != nil else {
      throw ValidationError("nothing to change; specify --rtt, --jitter, --bandwidth, --cut, --heal or --reset")
    }
  }

  func run() async throws {
    var change = WANChange(from: from, to: to)
    change.oneWay = oneWay
    change.roundTripNanoseconds = try rtt.map { try duration($0, "--rtt") }
    change.jitterNanoseconds = try jitter.map { try duration($0, "--jitter") }
    if let bandwidth {
      let rate = try bandwidth.trimmed == "0" ? 0 : Arguments.read("--bandwidth", bandwidth, RateText.readForEmulation)
      guard rate == 0 || (125...125_000_000_000).contains(rate) else {
        throw ValidationError("--bandwidth must be a rate from 1kbit to 1000gbit, such as 100mbit or 40MB, or 0")
      }
      change.bandwidth = rate
    }
    if cut { change.cut = true }
    if heal { change.cut = false }
    change.reset = reset
    Output.lines(try await mesh.local.change(change).split(separator: "\n").map(String.init))
  }

  private func duration(_ text: String, _ option: String) throws -> Int64 {
    // A bare number means milliseconds, as in topology files.
    let duration = try Arguments.read(option, text) { text throws(InputError) in
      try DurationText.read(text, bareNumber: .milliseconds)
    }
    return TimeAmount(duration).nanoseconds
  }
}
