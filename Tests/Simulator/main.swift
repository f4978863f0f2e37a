// Runs the seeds that it is given, and prints a line for each. Tools/simulate/simulate.py drives it.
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

let isVerbose = CommandLine.arguments.contains("--log")

for seed in CommandLine.arguments.compactMap({ UInt64($0) }) {
  let simulation = TopicSimulation(seed: seed, isVerbose: isVerbose)
  var failure = ""
  let violations = Invariant.violationCount
  do { try simulation.run() } catch { failure = "\(error)" }
  if failure.isEmpty, Invariant.violationCount > violations { failure = "an invariant was violated; see the log" }
  let counts = simulation.counts.map { "\($0)=\($1)" }.joined(separator: ",")
  print(seed, simulation.digest, counts, failure, separator: "\t")
  fflush(nil)
}
