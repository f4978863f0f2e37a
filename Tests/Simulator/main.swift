// Runs the seeds that it is given, and prints a line for each. Tools/simulate/simulate.py drives it.
// `--mix TEXT` runs that mix with each seed, and `--describe` only prints the mix of each seed.
// `--pairs` lists the pairs of features that a mix can have.
// `--connections COUNT` instead connects idle clients to one broker, and prints figures for Benchmarks/scale.py.
import Glibc
import Simulation
import Telemetry

if CommandLine.arguments.dropFirst().first == "--connections" {
  guard CommandLine.arguments.count == 3, let count = Int(CommandLine.arguments[2]), count > 0 else {
    print("invalid arguments: expected --connections COUNT, with a count of at least 1")
    exit(2)
  }
  do {
    try ConnectionSimulation(connections: count).run { figure, value in
      print(figure.rawValue, value, separator: "\t")
      fflush(nil)
    }
    exit(0)
  } catch {
    print(error)
    exit(1)
  }
}

if CommandLine.arguments.contains("--pairs") { print(TopicSimulation.possiblePairs.joined(separator: "\n")) }

let isVerbose = CommandLine.arguments.contains("--log")
let mix: String? = CommandLine.arguments.drop { $0 != "--mix" }.dropFirst().first

for seed in CommandLine.arguments.compactMap({ UInt64($0) }) {
  let simulation: TopicSimulation
  do {
    simulation =
      try mix.map { try .init(mix: $0, seed: seed, isVerbose: isVerbose) } ?? .init(seed: seed, isVerbose: isVerbose)
  } catch {
    print(seed, 0, "", error, separator: "\t")
    exit(2)
  }
  guard !CommandLine.arguments.contains("--describe") else {
    print(simulation.mix ?? "")
    continue
  }
  var failure = ""
  let violations = Invariant.violationCount
  do { try simulation.run() } catch { failure = "\(error)" }
  if failure.isEmpty || failure.hasPrefix("known issue"), Invariant.violationCount > violations {
    failure = "an invariant was violated; see the log"
  }
  let counts = simulation.counts.map { "\($0)=\($1)" }.joined(separator: ",")
  print(seed, simulation.digest, counts, failure, separator: "\t")
  fflush(nil)
  // A batch continues, and its caller reads the lines.
  if isVerbose, !failure.isEmpty { exit(1) }
}
