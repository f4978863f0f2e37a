import com.google.gson.Gson;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pulsar.client.api.*;
import org.apache.pulsar.client.api.schema.*;
import org.apache.pulsar.common.schema.*;

/** shop_application.py with the Java client. One producer sends every schema version, and the consumer needs no schema. */
public class ShopApplication {
  static final String NAME = "java";
  static final Gson JSON = new Gson();

  final PulsarClient client;
  final String ordersTopic, stockTopic;
  final Consumer<GenericRecord> consumer;
  final Producer<String> stock;
  final TableView<String> view;
  Producer<GenericRecord> orders;
  GenericSchema<GenericRecord> schema;
  boolean isPaused = true;

  ShopApplication(String namespace) throws Exception {
    ordersTopic = namespace + "/orders";
    // A table view reads the compacted view only if the name starts with the domain.
    stockTopic = "persistent://" + namespace + "/stock";
    client = printedClient();
    consumer = client.newConsumer(Schema.AUTO_CONSUME()).topic(ordersTopic).subscriptionName(NAME)
        .subscriptionType(SubscriptionType.Failover).subscribe();
    stock = producer(stockTopic, Schema.STRING).create();
    view = newView();
  }

  static PulsarClient printedClient() throws PulsarClientException {
    throw new IllegalStateException("printed_java.py puts the printed settings here");
  }

  public static void main(String[] args) {
    start(() -> {
      Scanner input = new Scanner(System.in);
      input.nextLine();
      ShopApplication shop = new ShopApplication(args[0]);
      start(shop::consume);
      start(() -> shop.produce(Double.parseDouble(args[1])));
      report("done", Map.of());
      while (input.hasNextLine()) report("done", shop.obey(input.nextLine().split(" ", 2)));
      return null;
    });
  }

  <T> ProducerBuilder<T> producer(String topic, Schema<T> first) {
    return client.newProducer(first).topic(topic).sendTimeout(0, TimeUnit.SECONDS).blockIfQueueFull(true);
  }

  TableView<String> newView() throws Exception {
    return client.newTableViewBuilder(Schema.STRING).topic(stockTopic).create();
  }

  Void produce(double rate) throws Exception {
    for (long number = 0; ; ) {
      Thread.sleep((long) (1000 / rate));
      synchronized (this) {
        if (!isPaused) publish(number++);
      }
    }
  }

  void publish(long number) {
    Map<String, Object> order = new HashMap<>(Map.of("customer", NAME + " " + number));
    for (int n = 0; n < schema.getFields().size() - 1; n++) order.put("cents" + n, 100 * number + n);
    GenericRecordBuilder record = schema.newRecordBuilder();
    order.forEach(record::set);
    String key = NAME + " " + (number / 20 + number % 4), value = number % 7 == 3 ? "" : "" + number;
    report("sent", number, order, key, value);
    follow("orders", number, orders.newMessage(schema).key(key).property("id", NAME + " " + number).value(record.build()).sendAsync());
    follow("stock", number, stock.newMessage().key(key).value(value.isEmpty() ? null : value).sendAsync());
  }

  static void follow(String topic, long number, CompletableFuture<MessageId> receipt) {
    receipt.whenComplete((id, error) -> {
      if (error == null) report("receipt", topic, number);
      else report("error", number + ": " + error);
    });
  }

  Void consume() throws Exception {
    while (true) {
      Message<GenericRecord> message = consumer.receive();
      GenericRecord record = message.getValue();
      Map<String, Object> order = new HashMap<>();
      for (Field field : record.getFields()) order.put(field.getName(), record.getField(field));
      report("received", message.getProperty("id"), order);
      consumer.acknowledgeCumulativeAsync(message);
    }
  }

  synchronized Map<String, String> obey(String[] command) throws Exception {
    Map<String, String> table = new HashMap<>();
    switch (command[0]) {
      case "evolve" -> {
        schema = Schema.generic(
            SchemaInfo.builder().name("Order").type(SchemaType.AVRO).schema(command[1].getBytes()).properties(Map.of()).build());
        if (orders == null) orders = producer(ordersTopic, schema).producerName(NAME).create();
      }
      case "view" -> view.forEach(table::put);
      case "new-view" -> {
        try (TableView<String> fresh = newView()) {
          fresh.forEach(table::put);
        }
      }
      default -> isPaused = command[0].equals("pause");
    }
    return table;
  }

  static void report(Object... event) {
    System.out.println(JSON.toJson(event));
  }

  static void start(Callable<Void> job) {
    new Thread(() -> {
      try {
        job.call();
      } catch (Throwable error) {
        error.printStackTrace();
        report("error", error.toString());
      }
      Runtime.getRuntime().halt(1);
    }).start();
  }
}
