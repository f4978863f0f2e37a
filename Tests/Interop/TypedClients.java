import java.util.*;
import org.apache.pulsar.client.api.*;
import org.apache.pulsar.client.api.schema.*;
import org.apache.pulsar.common.schema.*;

/** Typed producers and consumers for test_failover_schemas.py. Commands and results are lines of words. */
public class TypedClients {
  public static void main(String[] arguments) throws Exception {
    Map<String, PulsarClient> clients = new HashMap<>();
    Map<String, Producer<GenericRecord>> producers = new HashMap<>();
    Map<String, GenericSchema<GenericRecord>> schemas = new HashMap<>();
    for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
      String[] words = input.nextLine().split(" ", 5);
      String name = words[1];
      if (words[0].equals("send")) {
        int id = Integer.parseInt(words[2]);
        producers.get(name).sendAsync(schemas.get(name).newRecordBuilder().set("id", id).set("cents", 700).build())
            .whenComplete((receipt, error) -> System.out.println("result " + name + " " + id + " " + (error == null ? "ok" : error)));
        continue;
      }
      if (!clients.containsKey(words[2])) clients.put(words[2], PulsarClient.builder().serviceUrl(words[2]).build());
      PulsarClient client = clients.get(words[2]);
      if (words[0].equals("produce")) {
        schemas.put(name, Schema.generic(SchemaInfo.builder().name("Order").type(SchemaType.AVRO)
            .schema(words[4].getBytes()).properties(Map.of()).build()));
        producers.put(name, client.newProducer(schemas.get(name)).topic(words[3]).create());
      } else {
        ConsumerBuilder<GenericRecord> builder = client.newConsumer(Schema.AUTO_CONSUME()).subscriptionName(name)
            .subscriptionInitialPosition(SubscriptionInitialPosition.Earliest).replicateSubscriptionState(true)
            .negativeAckRedeliveryDelay(1, java.util.concurrent.TimeUnit.SECONDS).messageListener((consumer, message) -> {
              GenericRecord order;
              try {
                order = message.getValue();
              } catch (RuntimeException error) {
                // Java does not repeat a request for a schema, which a region that is cut off cannot answer.
                consumer.negativeAcknowledge(message);
                return;
              }
              Object cents = order.getFields().size() > 1 ? order.getField("cents") : 0;
              System.out.println("result " + name + " " + order.getField("id") + " " + cents);
              consumer.acknowledgeAsync(message);
            });
        (words[3].endsWith("*") ? builder.topicsPattern(words[3]).patternAutoDiscoveryPeriod(60) : builder.topic(words[3])).subscribe();
      }
      System.out.println("result opened 0 " + name);
    }
  }
}
