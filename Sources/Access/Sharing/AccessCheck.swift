import Catalog
import PulsarWire

/// A LOOKUP that only asks whether its connection has a permission. A standby answers it too, and it creates nothing.
///
/// The response's message is ``allowed`` or ``refused``, followed by the role. Other brokers answer it as a lookup.
package enum AccessCheck {
  package static let allowed: String = "meridian.allowed:"
  package static let refused: String = "meridian.refused:"

  private static let actionKey: String = "meridian.check"
  private static let subscriptionKey: String = "meridian.check.subscription"
  /// Stands for a topic without grants of its own.
  private static let anyTopic: String = "__meridian_access_check"

  /// - Parameter permission: to produce or consume in `namespace`.
  package static func request(_ permission: Permission, in namespace: NamespaceName) -> ProtoCommandLookupTopic {
    var command: ProtoCommandLookupTopic = ProtoCommandLookupTopic()
    command.topic = permission.topic?.description ?? "persistent://\(namespace)/\(anyTopic)"
    let action: String = permission.action == .produce ? "produce" : "consume"
    for case (let key, let value?) in [(actionKey, action), (subscriptionKey, permission.subscription)] {
      var property: ProtoKeyValue = ProtoKeyValue()
      (property.key, property.value) = (key, value)
      command.properties.append(property)
    }
    return command
  }

  /// Nil for an ordinary lookup.
  package static func response(
    to command: ProtoCommandLookupTopic, from principal: Principal, allows: (Permission) -> Bool
  ) -> ProtoCommandLookupTopicResponse? {
    guard let word = command.properties.first(where: { $0.key == actionKey })?.value,
      let action = ["produce": Permission.Action.produce, "consume": .consume][word],
      let topic = try? TopicName(command.topic)
    else { return nil }
    let subscription: String? = command.properties.first { $0.key == subscriptionKey }?.value
    let isAllowed: Bool = allows(Permission(action, topic, subscription: subscription))
    var response: ProtoCommandLookupTopicResponse = ProtoCommandLookupTopicResponse()
    (response.requestID, response.response) = (command.requestID, .connect)
    response.message = (isAllowed ? allowed : refused) + (principal.role?.text ?? "")
    return response
  }
}
