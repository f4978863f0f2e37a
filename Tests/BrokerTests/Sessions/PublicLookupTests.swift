import Catalog
import TestSupport
import Testing

@testable import Broker

@Suite(.oneCore) struct PublicLookupTests {
  private let site = BrokerAddress(
    serviceURL: "", serviceURLTLS: "pulsar+ssl://eu.test:6651", webServiceURL: "",
    webServiceURLTLS: "https://eu.test:443")
  private let own = BrokerAddress(
    serviceURL: "pulsar://inside:6650", serviceURLTLS: "", webServiceURL: "http://inside:8080", webServiceURLTLS: "")

  private func broker(_ listeners: [String]) throws -> BrokerListeners {
    var advertised: [ListenerAddress] = []
    for text in ["internal:pulsar://inside:6650"] + listeners {
      advertised.append(try ListenerAddress(text, schemes: ListenerAddress.allSchemes))
    }
    return BrokerListeners(own: own, advertised: advertised)
  }

  @Test func onlyRequestsToThePublicAddressComeFromOutside() throws {
    let outside = try #require(PublicAddress(site))
    #expect(outside.matches(host: "EU.test", isProxied: false))
    #expect(outside.matches(host: "eu.test:9443", isProxied: true))
    #expect(!outside.matches(host: "eu.test:9443", isProxied: false))
    #expect(!outside.matches(host: "proxy:443", isProxied: true))
    #expect(!outside.matches(host: nil, isProxied: true))
  }

  @Test func anAddressThatListsABrokerIsNotThatOfTheProxies() throws {
    let outside = try #require(PublicAddress(site))
    let (linked, exposed) = (
      try broker(["mesh:pulsar+ssl://eu.test:6661"]), try broker(["world:pulsar+ssl://eu.test:6651"])
    )
    #expect(outside.isOfProxies(scheme: "pulsar+ssl", before: [linked]))
    #expect(!outside.isOfProxies(scheme: "pulsar", before: [linked]))
    #expect(!outside.isOfProxies(scheme: "pulsar+ssl", before: [linked, exposed]))
  }

  @Test func aWayBackNeedsAnotherHostThatAListCanHold() {
    #expect(RedirectURL.canJoin("pulsar://eu", "pulsar://us"))
    for fallback in ["", "pulsar://eu:6650", "pulsar://[::1]"] {
      #expect(!RedirectURL.canJoin("pulsar://eu,ap", fallback))
    }
  }

  @Test func aLookupLeadsToTheOwnerAndNotToAnyBroker() throws {
    let outside = try #require(PublicAddress(site))
    let mesh = "mesh:pulsar+ssl://eu.test:6661"
    let linked = outside.route(to: try broker([mesh]), isOnlyBroker: false)
    #expect(linked.urls == ["", "pulsar+ssl://eu.test:6661", "", "https://eu.test:443"])
    let both = outside.route(to: try broker([mesh, "world:pulsar+ssl://eu.test:7661"]), isOnlyBroker: false)
    #expect(both.serviceURLTLS == "pulsar+ssl://eu.test:7661")
    let hidden = try broker([])
    #expect(outside.route(to: hidden, isOnlyBroker: true) == site)
    #expect(outside.route(to: hidden, isOnlyBroker: false) == own)
  }
}
