import com.google.gson.Gson;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pulsar.client.api.*;
import org.apache.pulsar.client.impl.ControlledClusterFailover;

/** drill_application.py with the Java client: the same arguments, input and output. */
public class DrillApplication {
  static volatile boolean stopping;

  static PulsarClient printedClient() throws PulsarClientException {
    throw new IllegalStateException("printed_java.py puts the printed settings here");
  }

  @SuppressWarnings("unchecked")
  public static void main(String[] args) throws Exception {
    String url = args[0], token = args[1], topic = args[2];
    ClientBuilder builder = PulsarClient.builder();
    if (args.length > 4) {
      builder.serviceUrlProvider(ControlledClusterFailover.builder().defaultServiceUrl(url).urlProvider(args[4])
          .urlProviderHeader(Map.of("Authorization", "Bearer " + token)).checkInterval(500, TimeUnit.MILLISECONDS).build());
    } else {
      builder.serviceUrl(url);
    }
    Map<String, Object> setup = new Gson().fromJson(System.getenv().getOrDefault("DRILL_SETUP", "{}"), Map.class);
    if (setup.containsKey("trustFile")) builder.tlsTrustCertsFilePath((String) setup.get("trustFile"));
    PulsarClient client =
        setup.containsKey("settings") ? printedClient() : builder.authentication(AuthenticationFactory.token(token)).build();
    if (setup.isEmpty()) run(client, topic, Integer.parseInt(args[3]), Schema.BYTES, String::getBytes);
    else run(client, topic, Integer.parseInt(args[3]), Schema.STRING, text -> text);
  }

  static <T> void run(PulsarClient client, String topic, int rate, Schema<T> schema, Function<String, T> value) throws Exception {
    for (String name : new String[] {"cumulative", "shared"}) {
      Consumer<T> consumer = client.newConsumer(schema).topic(topic).subscriptionName(name)
          .subscriptionType(name.equals("shared") ? SubscriptionType.Shared : SubscriptionType.Failover).subscribe();
      start(() -> consume(name, consumer));
    }
    Producer<T> producer =
        client.newProducer(schema).topic(topic).sendTimeout(0, TimeUnit.SECONDS).blockIfQueueFull(true).create();
    start(() -> produce(producer, rate, value));
    while (System.in.read() >= 0) stopping = true;
    Runtime.getRuntime().halt(0);
  }

  static Void consume(String name, Consumer<?> consumer) throws Exception {
    while (true) {
      Message<?> message = consumer.receive();
      Thread.sleep(Math.max(0, message.getPublishTime() + 500 - System.currentTimeMillis()));
      System.out.println(name + " " + new String(message.getData()).trim());
      if (name.equals("shared")) consumer.acknowledgeAsync(message);
      else consumer.acknowledgeCumulativeAsync(message);
    }
  }

  static <T> Void produce(Producer<T> producer, int rate, Function<String, T> value) throws Exception {
    long start = System.nanoTime();
    for (long next = 0; next < 900L * rate && !stopping; next++) {
      long number = next;
      TimeUnit.NANOSECONDS.sleep(start + number * 1_000_000_000 / rate - System.nanoTime());
      System.out.println("sent " + number);
      producer.newMessage().key("" + number).value(value.apply(String.format("%-200d", number))).sendAsync()
          .whenComplete((id, error) -> System.out.println((error == null ? "receipt " : "failed ") + number));
    }
    System.out.println("stopped 0");
    return null;
  }

  static void start(Callable<Void> job) {
    new Thread(() -> {
      try {
        job.call();
      } catch (Exception error) {
        error.printStackTrace();
        Runtime.getRuntime().halt(1);
      }
    }).start();
  }
}
