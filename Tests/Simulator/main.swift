// Runs the seeds that it is given, and prints a line for each. Tools/simulate/simulate.py drives it.
import Glibc
import Simulation

let isVerbose = CommandLine.arguments.contains("--log")

for seed in CommandLine.arguments.compactMap({ UInt64($0) }) {
  let simulation = TopicSimulation(seed: seed, isVerbose: isVerbose)
  var failure = ""
  do { try simulation.run() } catch { failure = "\(error)" }
  let counts = simulation.counts.map { "\($0)=\($1)" }.joined(separator: ",")
  print(seed, simulation.digest, counts, failure, separator: "\t")
  fflush(nil)
}
