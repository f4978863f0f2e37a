import static java.util.concurrent.TimeUnit.SECONDS;

import java.net.*;
import java.util.*;
import java.util.concurrent.*;
import org.apache.pulsar.client.api.*;
import org.apache.pulsar.client.impl.*;
import org.apache.pulsar.common.api.proto.CommandGetTopicsOfNamespace.Mode;
import org.apache.pulsar.common.naming.NamespaceName;
import org.apache.pulsar.common.topics.TopicList;
import org.apache.pulsar.common.util.Murmur3_32Hash;

/** Runs the checks of test_java_client.py. Each input line is: check, service URL, arguments. */
public class ClientChecks {
  static final String PREFIX = "persistent://public/default/";
  static PulsarClient client;
  static String[] words;

  public static void main(String[] arguments) {
    for (var input = new Scanner(System.in); input.hasNextLine(); ) {
      words = input.nextLine().split(" ");
      Object result;
      try (var opened = PulsarClient.builder().serviceUrl(words[1]).build()) {
        client = opened;
        result = ClientChecks.class.getDeclaredMethod(words[0]).invoke(null);
      } catch (Exception error) {
        error.printStackTrace();
        result = error.getCause();
      }
      System.out.println("result: " + (result == null ? "ok" : result));
    }
  }

  static void equal(Object actual, Object expected) {
    if (!expected.equals(actual)) throw new AssertionError(actual + " is not " + expected);
  }

  static void await(String what, Callable<Boolean> condition) throws Exception {
    for (long end = System.nanoTime() + SECONDS.toNanos(30); !condition.call(); Thread.sleep(5)) {
      if (System.nanoTime() > end) throw new AssertionError("timed out waiting for " + what);
    }
  }

  static String admin(String method, String path, String body) throws Exception {
    var url = URI.create(words[2] + "/admin/v2/persistent/public/default/" + path).toURL();
    var call = (HttpURLConnection) url.openConnection();
    call.setRequestMethod(method);
    if (body != null) {
      call.setRequestProperty("Content-Type", "application/json");
      call.setDoOutput(true);
      call.getOutputStream().write(body.getBytes());
    }
    return new String(call.getInputStream().readAllBytes());
  }

  static void publish(String topic, int count) throws Exception {
    try (var producer = client.newProducer().topic(topic).enableBatching(false).create()) {
      for (int number = 0; number < count; number++) producer.newMessage().key("" + number).sendAsync();
      producer.flush();
    }
  }

  static ConsumerBuilder<byte[]> failover() {
    return client.newConsumer().subscriptionName("s").subscriptionType(SubscriptionType.Failover)
        .subscriptionInitialPosition(SubscriptionInitialPosition.Earliest).acknowledgmentGroupTime(0, SECONDS);
  }

  static void redelivery() throws Exception {
    int rounds = Integer.parseInt(words[3]);
    publish("epoch", rounds + 200);
    var consumer = (ConsumerImpl<byte[]>) failover().topic("epoch").receiverQueueSize(50).subscribe();
    // The client checks a message's epoch and queues it in two steps. On its own thread, nothing can come between them.
    var field = ConsumerBase.class.getDeclaredField("internalPinnedExecutor");
    field.setAccessible(true);
    var thread = (ExecutorService) field.get(consumer);
    for (int round = 0; round < rounds; round++) {
      for (int count = 0; count < 25; count++) consumer.receive(30, SECONDS).getKey();
      thread.submit(() -> consumer.redeliverUnacknowledgedMessages()).get();
      var first = consumer.receive(30, SECONDS);
      equal(first.getKey(), "" + round);
      consumer.acknowledgeCumulative(first);
    }
    consumer.seek(MessageId.earliest);
    equal(consumer.receive(30, SECONDS).getKey(), "0");
  }

  static void addedPartition() throws Exception {
    admin("PUT", "grown/partitions", "1");
    var consumer = failover().topic("grown").autoUpdatePartitionsInterval(1, SECONDS).subscribe();
    consumer.redeliverUnacknowledgedMessages();
    admin("POST", "grown/partitions", "2");
    for (var partition : List.of("grown-partition-0", "grown-partition-1")) {
      publish(partition, 1);
      equal(consumer.receive(30, SECONDS).getTopicName(), PREFIX + partition);
    }
  }

  static void activeConsumer() throws Exception {
    var isActive = new CompletableFuture<Boolean>();
    failover().topic("active").consumerEventListener(new ConsumerEventListener() {
      public void becameActive(Consumer<?> consumer, int partition) { isActive.complete(true); }
      public void becameInactive(Consumer<?> consumer, int partition) { isActive.complete(false); }
    }).subscribe();
    equal(isActive.get(30, SECONDS), true);
  }

  static void keyHashRanges() throws Exception {
    publish("keys", 40);
    for (var range : List.of(Range.of(0, 32767), Range.of(32768, 65535))) {
      var reader = client.newReader().topic("keys").startMessageId(MessageId.earliest).keyHashRange(range).create();
      for (int key = 0; key < 40; key++) {
        int hash = Murmur3_32Hash.getInstance().makeHash(("" + key).getBytes()) % 65536;
        if (range.contains(hash)) equal(reader.readNext(30, SECONDS).getKey(), "" + key);
      }
    }
  }

  static void forcedUnsubscribe() throws Exception {
    var builder = failover().topic("forced").subscriptionType(SubscriptionType.Shared);
    var other = builder.subscribe();
    builder.subscribe().unsubscribe(true);
    await("the other consumer's disconnection", () -> other.getLastDisconnectedTimestamp() > 0);
  }

  static void topicLists() throws Exception {
    for (var topic : List.of("list-a", "list-\uff21", "list-\ud83d\ude00", "unlisted")) publish(topic, 1);
    var lookup = ((PulsarClientImpl) client).getLookup();
    var list = lookup.getTopicsUnderNamespace(NamespaceName.get("public/default"), Mode.ALL, PREFIX + "list-.", null).get();
    equal(List.of(list.isFiltered(), list.getTopics().size()), List.of(true, 3));
    equal(list.getTopicsHash(), TopicList.calculateHash(list.getTopics()));
    var polling = failover().topicsPattern(PREFIX + "(?i)POLLED").patternAutoDiscoveryPeriod(1, SECONDS).subscribe();
    publish("polled", 1);
    equal(polling.receive(30, SECONDS).getTopicName(), PREFIX + "polled");
  }

  static void transactions() throws Exception {
    PulsarClient.builder().serviceUrl(words[1]).enableTransaction(true).build().close();
  }

  static String producerStats() throws Exception {
    client.newProducer().topic("mapped").create().send(new byte[1]);
    return admin("GET", "mapped/stats", null).replace("\n", "");
  }

  static void pattern() throws Exception {
    var name = words[3];
    var consumer = (MultiTopicsConsumerImpl<byte[]>) failover().topicsPattern(PREFIX + name + "-\\d+")
        .patternAutoDiscoveryPeriod(3600, SECONDS).autoUpdatePartitions(false).subscribe();
    consumer.redeliverUnacknowledgedMessages();
    publish(name + "-other", 1);
    for (int number = 0; number < 8; number++) {
      publish(name + "-" + number, 1);
      equal(consumer.receive(30, SECONDS).getTopicName(), PREFIX + name + "-" + number);
    }
    admin("PUT", name + "-8/partitions", "2");
    await("two partitions", () -> consumer.getConsumers().size() == 10);
    admin("POST", name + "-8/partitions", "3");
    publish(name + "-8-partition-2", 1);
    equal(consumer.receive(30, SECONDS).getTopicName(), PREFIX + name + "-8-partition-2");
    admin("DELETE", name + "-8/partitions?force=true", null);
    await("the deletion", () -> consumer.getConsumers().size() == 8);
  }
}
