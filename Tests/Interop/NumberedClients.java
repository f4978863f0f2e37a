import java.util.*;
import java.util.concurrent.TimeUnit;
import org.apache.pulsar.client.api.*;

/** Clients for test_client_ids.py. Reads "COMMAND TOPIC ARGUMENTS", and answers each line with "= RESULT". */
public class NumberedClients {
  static final Map<String, PulsarClient> clients = new HashMap<>();
  static final Map<String, Producer<byte[]>> producers = new HashMap<>();
  static final Map<String, Consumer<byte[]>> consumers = new HashMap<>();

  public static void main(String[] arguments) throws Exception {
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      try {
        System.out.println("= " + run(input.nextLine().split(" ")));
      } catch (Exception error) {
        error.printStackTrace();
        System.exit(1);
      }
    }
    System.exit(0);
  }

  static Object run(String[] words) throws Exception {
    String topic = words[1];
    switch (words[0]) {
      case "produce" -> {
        producers.put(topic, client(words[2]).newProducer().topic(topic).producerName("shop")
            .accessMode(ProducerAccessMode.valueOf(words[3])).create());
        return producers.get(topic).getLastSequenceId();
      }
      case "send" -> {
        TypedMessageBuilder<byte[]> message = producers.get(topic).newMessage().value(words[2].getBytes());
        (words[3].equals("None") ? message : message.sequenceId(Long.parseLong(words[3]))).send();
      }
      case "close" -> producers.remove(topic).close();
      case "subscribe" -> consumers.put(topic, client(words[2]).newConsumer().topic(topic).subscriptionName("s")
          .replicateSubscriptionState(true).subscribe());
      case "receive" -> {
        Message<byte[]> message = consumers.get(topic).receive(30, TimeUnit.SECONDS);
        consumers.get(topic).acknowledgeCumulative(message);
        return new String(message.getData());
      }
      default -> throw new IllegalArgumentException(words[0]);
    }
    return 0;
  }

  static PulsarClient client(String url) throws Exception {
    if (!clients.containsKey(url)) {
      clients.put(url, PulsarClient.builder().serviceUrl(url).maxBackoffInterval(500, TimeUnit.MILLISECONDS)
          .ioThreads(1).listenerThreads(1).build());
    }
    return clients.get(url);
  }
}
