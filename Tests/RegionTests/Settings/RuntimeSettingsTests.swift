import TestSupport
@testable import Region
import Testing

@Suite(.oneCore) struct RuntimeSettingsTests {
  @Test func settingsAreToldByTheNamesOfTheConfigurationFile() {
    var configuration = StandaloneConfiguration()
    configuration.clusterName = "us"
    configuration.bookkeeperClient.bookkeeperEnableStickyReads = false
    let settings = configuration.settings
    #expect(settings["clusterName"] == "us")
    #expect(settings["webServicePort"] == "8080")
    #expect(settings["bookkeeperEnableStickyReads"] == "false")
    #expect(settings["bookkeeperClient"] == nil)
  }
}
