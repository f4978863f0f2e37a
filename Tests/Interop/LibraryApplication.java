import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.apache.pulsar.client.api.*;
import org.apache.pulsar.client.api.schema.*;
import org.apache.pulsar.client.impl.PulsarClientImpl;
import org.apache.pulsar.common.schema.SchemaType;

/** The Java application of libraries.py. Like a framework, it repeats no call. Each byte of input adds a field to its schema. */
public class LibraryApplication {
  static PulsarClient printedClient() throws PulsarClientException {
    throw new IllegalStateException("printed_java.py puts the printed settings here");
  }

  public static void main(String[] args) {
    try {
      PulsarClient client = printedClient();
      var producer = client.newProducer(schema(1)).topic(args[0]).sendTimeout(0, TimeUnit.SECONDS).blockIfQueueFull(true).create();
      client.newConsumer(Schema.AUTO_CONSUME()).topic(args[0]).subscriptionName("s").subscriptionType(SubscriptionType.Shared)
          .messageListener(LibraryApplication::consume).subscribe();
      produce((PulsarClientImpl) client, producer);
    } catch (Exception error) {
      report("E", error);
    }
  }

  static void produce(PulsarClientImpl client, Producer<GenericRecord> producer) throws Exception {
    var schema = schema(1);
    for (int next = 0; next < 20_000 && !Files.exists(Path.of(System.getenv("STOP"))); next++) {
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

  static GenericSchema<GenericRecord> schema(int fields) {
    RecordSchemaBuilder record = SchemaBuilder.record("Number");
    for (int n = 0; n < fields; n++) record.field("n" + n).type(SchemaType.INT32).defaultValue(-1);
    return Schema.generic(record.build(SchemaType.AVRO));
  }

  static void report(String event, Object value) {
    System.out.println(System.currentTimeMillis() + "\t" + event + "\t" + value);
  }
}
