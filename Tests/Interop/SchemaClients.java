import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.protobuf.Api;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Duration;
import com.google.protobuf.Int32Value;
import java.util.concurrent.Callable;
import org.apache.pulsar.client.admin.PulsarAdmin;
import org.apache.pulsar.client.api.*;
import org.apache.pulsar.common.schema.*;

/** Prints one line for each case of test_java_schemas.py. Arguments: the service URL and the admin URL. */
public class SchemaClients {
  public static class User { public int a = 7; }
  public static class UserDto { public int a = 8; }
  public static class UserView { public int a; }
  public static class Other { public boolean b; }

  interface Case { Object run(String topic) throws Exception; }

  static PulsarClient client;

  static void report(String name, Case test) {
    Object result;
    try {
      result = test.run("persistent://public/java-schemas/" + name);
    } catch (Exception error) {
      result = error;
    }
    System.out.println("case\t" + name + "\t" + result);
  }

  static String verdict(Callable<AutoCloseable> open) throws Exception {
    try (var opened = open.call()) {
      return "accepted";
    } catch (PulsarClientException.IncompatibleSchemaException error) {
      return "refused";
    }
  }

  static String producers(String topic, Schema<?>... schemas) throws Exception {
    var verdicts = new java.util.StringJoiner(" ");
    for (var schema : schemas) verdicts.add(verdict(() -> client.newProducer(schema).topic(topic).create()));
    return verdicts.toString();
  }

  static <T> ConsumerBuilder<T> consumer(String topic, Schema<T> schema) {
    return client.newConsumer(schema).topic(topic).subscriptionName("s").subscriptionType(SubscriptionType.Shared)
        .subscriptionInitialPosition(SubscriptionInitialPosition.Earliest);
  }

  static <T> void send(String topic, Schema<T> schema, T value) throws Exception {
    try (var producer = client.newProducer(schema).topic(topic).create()) {
      producer.send(value);
    }
  }

  /** Rejects a message twice, and returns it as it arrives in the dead-letter topic. */
  static <T> T deadLetter(String topic, Schema<T> schema, T value, Schema<?> reader, boolean retries) throws Exception {
    var dead = consumer(topic + "-s-DLQ", schema).subscribe();
    send(topic, schema, value);
    var consumer = consumer(topic, reader).enableRetry(retries).negativeAckRedeliveryDelay(1, MILLISECONDS)
        .deadLetterPolicy(DeadLetterPolicy.builder().maxRedeliverCount(1).build()).subscribe();
    for (int attempt = 0; attempt < 2; attempt++) {
      Message<?> message = consumer.receive(30, SECONDS);
      if (retries) consumer.reconsumeLater(message, 1, MILLISECONDS);
      else consumer.negativeAcknowledge(message);
    }
    return dead.receive(30, SECONDS).getValue();
  }

  static <T> Schema<KeyValue<String, T>> keyed(Schema<T> value) {
    return Schema.KeyValue(Schema.STRING, value, KeyValueEncodingType.INLINE);
  }

  public static void main(String[] urls) throws Exception {
    try (var opened = PulsarClient.builder().serviceUrl(urls[0]).build();
        var admin = PulsarAdmin.builder().serviceHttpUrl(urls[1]).build()) {
      client = opened;
      admin.namespaces().createNamespace("public/java-schemas");
      admin.namespaces().createNamespace("public/java-fixed");
      admin.namespaces().setIsAllowAutoUpdateSchema("public/java-fixed", false);
      run(admin);
    }
  }

  static void run(PulsarAdmin admin) {
    var user = Schema.AVRO(User.class);
    var other = Schema.AVRO(Other.class);
    var bytes = "m".getBytes();
    for (boolean retries : new boolean[] {false, true}) {
      var way = retries ? "later-" : "nack-";
      report(way + "bytes", t -> new String(deadLetter(t, Schema.BYTES, bytes, Schema.BYTES, retries)));
      report(way + "auto-bytes", t -> new String(deadLetter(t, Schema.BYTES, bytes, Schema.AUTO_CONSUME(), retries)));
      report(way + "avro", t -> deadLetter(t, user, new User(), user, retries).a);
      report(way + "auto-avro", t -> deadLetter(t, user, new User(), Schema.AUTO_CONSUME(), retries).a);
    }
    report("auto-produce", t -> {
      var consumer = consumer(t, Schema.AUTO_CONSUME()).subscribe();
      send(t, Schema.AUTO_PRODUCE_BYTES(), bytes);
      admin.schemas().createSchema(t, user.getSchemaInfo());
      send(t, Schema.AUTO_PRODUCE_BYTES(), user.encode(new User()));
      return consumer.receive(30, SECONDS).getValue().getSchemaType() + " "
          + consumer.receive(30, SECONDS).getValue().getField("a");
    });
    report("names", t -> {
      send(t, user, new User());
      send(t, Schema.AVRO(UserDto.class), new UserDto());
      var consumer = consumer(t, Schema.AVRO(UserView.class)).subscribe();
      return consumer.receive(30, SECONDS).getValue().a + " " + consumer.receive(30, SECONDS).getValue().a;
    });
    report("json", t -> producers(t, Schema.JSON(User.class), Schema.JSON(UserDto.class), Schema.JSON(Other.class)));
    report("key-value", t -> producers(t, keyed(user), keyed(Schema.AVRO(UserDto.class)), keyed(other)));
    report("nested-key-value", t -> producers(t, keyed(keyed(user)), keyed(keyed(other))));
    report("protobuf", t -> producers(t, Schema.PROTOBUF(Duration.class), Schema.PROTOBUF(Int32Value.class)));
    report("native", t -> producers(t, Schema.PROTOBUF_NATIVE(Api.class), Schema.PROTOBUF_NATIVE(Duration.class)));
    report("large-native", t -> producers(t, Schema.PROTOBUF_NATIVE(FileDescriptorSet.class)));
    report("uploaded-key-value", t -> {
      var info = keyed(user).getSchemaInfo();
      admin.schemas().createSchema(t, info);
      send(t, keyed(user), new KeyValue<>("k", new User()));
      return java.util.Arrays.equals(admin.schemas().getSchemaInfo(t).getSchema(), info.getSchema()) + " "
          + admin.schemas().getVersionBySchema(t, info) + " " + admin.schemas().getSchemaMetadata(t).index.size();
    });
    report("active", t -> {
      consumer(t, Schema.BYTES).subscribe().close();
      send(t, Schema.BYTES, bytes);
      return verdict(() -> consumer(t, user).subscribe());
    });
    report("no-auto-update", unused -> {
      var t = "persistent://public/java-fixed/t";
      var before = producers(t, user) + " " + verdict(() -> consumer(t, user).subscribe());
      var indented = user.getSchemaInfo().getSchemaDefinition().replace(",", ",\n  ").getBytes();
      admin.schemas().createSchema(t, SchemaInfo.builder().name("t").type(SchemaType.AVRO).schema(indented).build());
      return before + " " + producers(t, user) + " " + admin.schemas().getAllSchemas(t).size();
    });
  }
}
