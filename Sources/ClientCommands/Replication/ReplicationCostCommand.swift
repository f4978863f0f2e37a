import Commands
import MeshHealth
import Statistics

/// `meridian replication cost`.
struct ReplicationCostCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "cost", abstract: "Show the bytes sent per link and namespace, and what they cost.",
    discussion: """
      Shows bytes before and after link compression, and a projection for 30 days. A broker's counts start again when \
      it restarts. TLS and TCP overhead and control traffic are not counted, so a provider bills more.

      Example: meridian replication cost --price-per-gb 0.02
      """)

  @Option(
    name: .customLong("price-per-gb"),
    help: ArgumentHelp("Price of sending 1 GB (1,000,000,000 bytes), in any currency.", valueName: "price"))
  var price: Double?
  @OptionGroup var options: LinkOptions
  @OptionGroup var tables: TableOptions = TableOptions(CostReport.table(hasPrice: true))

  func run() async throws {
    if let price, !(0...1e6).contains(price) {
      throw ValidationError("invalid --price-per-gb \(price): expected a number from 0 to 1000000, such as 0.02")
    }
    try tables.requireColumn(in: [CostReport.table(hasPrice: price != nil)])
    let regions: [BrokerReports<LinkTraffic>] = try await options.inspect { await $0.traffic() }
    let report: CostReport = CostReport(regions, pricePerGB: price)
    try options.print(report, or: report.lines(tables.layout))
    if regions.allSatisfy({ $0.problem != nil }) { throw ExitCode(1) }
  }
}
