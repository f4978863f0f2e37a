import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.pulsar.client.api.*;
import org.apache.pulsar.client.api.schema.*;
import org.apache.pulsar.client.api.transaction.Transaction;
import org.apache.pulsar.client.impl.PulsarClientImpl;
import org.apache.pulsar.common.schema.SchemaType;

/** The Java application of libraries.py. Like a framework, it repeats no call. Each byte of input adds a field to its schema. */
public class LibraryApplication {
  interface Work {
    void run() throws Exception;
  }

  static PulsarClient printedClient() throws PulsarClientException {
    throw new IllegalStateException("printed_java.py puts the printed settings here");
  }

  public static void main(String[] args) {
    start(() -> {
      String topic = args[0];
      PulsarClient client = printedClient();
      var producer = client.newProducer(schema(1)).topic(topic).sendTimeout(0, TimeUnit.SECONDS).blockIfQueueFull(true).create();
      client.newConsumer(Schema.AUTO_CONSUME()).topic(topic).subscriptionName("s").subscriptionType(SubscriptionType.Shared)
          .messageListener(LibraryApplication::consume).subscribe();
      read(client, topic, MessageId.earliest, "F");
      read(client, topic, MessageId.latest, "L");
      transact(client, topic);
      produce((PulsarClientImpl) client, producer);
    });
  }

  static void start(Work work) {
    new Thread(() -> {
      try {
        work.run();
      } catch (Exception error) {
        error.printStackTrace();
        report("E", error);
      }
    }).start();
  }

  static boolean isStopped() {
    return Files.exists(Path.of(System.getenv("STOP")));
  }

  static void produce(PulsarClientImpl client, Producer<GenericRecord> producer) throws Exception {
    var schema = schema(1);
    for (int next = 0; !isStopped(); next++) {
      int number = next;
      if (System.in.available() > 0 && System.in.read() >= 0) schema = schema(schema.getFields().size() + 1);
      GenericRecordBuilder record = schema.newRecordBuilder();
      for (Field field : schema.getFields()) record.set(field.getName(), number);
      report("A", client.getLookup().getServiceUrl());
      report("T", number);
      producer.newMessage(schema).key("" + number).value(record.build()).sendAsync()
          .whenComplete((id, error) -> report(error == null ? "S" : "E", error == null ? number : error));
      Thread.sleep(50);
    }
  }

  static void consume(Consumer<GenericRecord> consumer, Message<GenericRecord> message) {
    try {
      report("R", message.getValue().getField("n0"));
      consumer.acknowledgeAsync(message);
    } catch (RuntimeException error) {
      report("E", error);
    }
  }

  static void read(PulsarClient client, String topic, MessageId first, String event) throws Exception {
    var reader = client.newReader().topic(topic).startMessageId(first).create();
    start(() -> {
      while (true) {
        Message<byte[]> message = reader.readNext();
        report(event, message.getKey());
        Thread.sleep(Math.max(0, message.getPublishTime() + 500 - System.currentTimeMillis()));
      }
    });
  }

  /** Each transaction sends its number to two topics. A failover can make one fail, and the next has a new number. */
  static void transact(PulsarClient client, String topic) throws Exception {
    Producer<String> debits = output(client, topic + "-debits", "X"), credits = output(client, topic + "-credits", "Y");
    start(() -> {
      for (int number = 0; !isStopped(); number++) {
        Transaction transaction = null;
        String failure = "V";
        report("B", number);
        try {
          transaction = client.newTransaction().withTransactionTimeout(30, TimeUnit.SECONDS).build().get();
          debits.newMessage(transaction).value("" + number).send();
          credits.newMessage(transaction).value("" + number).send();
          failure = "D";
          transaction.commit().get();
          report("C", number);
        } catch (ExecutionException | PulsarClientException error) {
          System.err.println("transaction " + number + " failed: " + error);
          report(failure, number);
          if (transaction != null) transaction.abort();
        }
        Thread.sleep(200);
      }
    });
  }

  static Producer<String> output(PulsarClient client, String topic, String event) throws Exception {
    client.newConsumer(Schema.STRING).topic(topic).subscriptionName("s").messageListener((consumer, message) -> {
      report(event, new String(message.getData()));
      consumer.acknowledgeAsync(message);
    }).subscribe();
    return client.newProducer(Schema.STRING).topic(topic).sendTimeout(0, TimeUnit.SECONDS).blockIfQueueFull(true).create();
  }

  static GenericSchema<GenericRecord> schema(int fields) {
    RecordSchemaBuilder record = SchemaBuilder.record("Number");
    for (int n = 0; n < fields; n++) record.field("n" + n).type(SchemaType.INT32).defaultValue(-1);
    return Schema.generic(record.build(SchemaType.AVRO));
  }

  static void report(String event, Object value) {
    System.out.println(System.currentTimeMillis() + "\t" + event + "\t" + value);
  }
}
