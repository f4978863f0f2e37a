import java.util.*;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.pulsar.client.api.*;
import org.apache.pulsar.client.impl.*;

/**
 * Applications for test_failover_clients.py. Arguments: a token and a CA file.
 *
 * <p>Reads "open TOPIC MODE URL OTHER_URL", "send TOPIC NUMBER" and "home TOPIC". Prints "TOPIC ROLE NUMBER" for each message, and
 * answers "home" with "TOPIC home 1" if AutoClusterFailover has selected its primary.
 */
public class MovingClients {
  static final Map<String, BooleanSupplier> isHome = new HashMap<>();

  public static void main(String[] arguments) throws Exception {
    Map<String, Producer<byte[]>> producers = new HashMap<>();
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      String[] words = input.nextLine().split(" ");
      String topic = words[1];
      if (words[0].equals("send")) {
        producers.get(topic).sendAsync(words[2].getBytes()).thenRun(() -> report(topic, "producer", words[2].getBytes()));
        continue;
      }
      if (words[0].equals("home")) {
        if (isHome.get(topic).getAsBoolean()) report(topic, "home", "1".getBytes());
        continue;
      }
      PulsarClient client = connect(topic, words[2], words[3], words[4], arguments[0], arguments[1]);
      client.newConsumer().topic(topic).subscriptionName("s").replicateSubscriptionState(true)
          .messageListener((consumer, message) -> {
            consumer.acknowledgeCumulativeAsync(message);
            report(topic, "consumer", message.getData());
          }).subscribe();
      client.newReader().topic(topic).startMessageId(MessageId.earliest)
          .readerListener((reader, message) -> report(topic, "reader", message.getData())).create();
      producers.put(topic, client.newProducer().topic(topic).sendTimeout(0, TimeUnit.SECONDS).create());
    }
    System.exit(0);
  }

  static PulsarClient connect(String topic, String mode, String url, String other, String token, String ca) throws Exception {
    ClientBuilder builder = PulsarClient.builder().authentication(AuthenticationFactory.token(token))
        .tlsTrustCertsFilePath(ca).maxBackoffInterval(1, TimeUnit.SECONDS).ioThreads(1).listenerThreads(1);
    switch (mode) {
      case "auto" -> {
        ServiceUrlProvider provider = AutoClusterFailover.builder().primary(url).secondary(List.of(other))
            .failoverDelay(300, TimeUnit.MILLISECONDS).switchBackDelay(300, TimeUnit.MILLISECONDS)
            .checkInterval(200, TimeUnit.MILLISECONDS).build();
        isHome.put(topic, () -> provider.getServiceUrl().equals(url));
        builder.serviceUrlProvider(provider);
      }
      case "controlled" -> builder.serviceUrlProvider(ControlledClusterFailover.builder().defaultServiceUrl(url)
          .urlProvider(other).urlProviderHeader(Map.of("Authorization", "Bearer " + token))
          .checkInterval(500, TimeUnit.MILLISECONDS).build());
      default -> builder.serviceUrl(url);
    }
    return builder.build();
  }

  static void report(String topic, String role, byte[] number) {
    System.out.println(topic + " " + role + " " + new String(number));
  }
}
