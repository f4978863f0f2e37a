import java.util.*;
import java.util.concurrent.TimeUnit;
import org.apache.pulsar.client.admin.PulsarAdmin;
import org.apache.pulsar.client.api.*;
import org.apache.pulsar.client.impl.*;

/** Checks topic calls with Pulsar's admin client. Run with -ea. Arguments: service URL, admin URL, topic. */
public class TopicAdmin {
  public static void main(String[] args) throws Exception {
    String topic = args[2];
    try (var client = PulsarClient.builder().serviceUrl(args[0]).build();
        var admin = PulsarAdmin.builder().serviceHttpUrl(args[1]).build()) {
      var topics = admin.topics();
      topics.createSubscription(topic, "s", MessageId.earliest);
      var producer = client.newProducer().topic(topic).batchingMaxPublishDelay(1, TimeUnit.HOURS).create();
      byte[] key = {(byte) 0xff, 0};
      MessageId first = producer.newMessage().keyBytes(key).orderingKey(key).deliverAt(1_700_000_000_000L).value(key).send();
      for (byte n = 0; n < 70; n++) producer.sendAsync(new byte[] {n});
      producer.flush();
      producer.send(new byte[] {70});

      var peeked = (MessageImpl<byte[]>) topics.peekMessages(topic, "s", 1).get(0);
      assert Arrays.equals(peeked.getKeyBytes(), key) && Arrays.equals(peeked.getOrderingKey(), key);
      assert peeked.getDeliverAtTime() == 1_700_000_000_000L;

      topics.resetCursor(topic, "s", first, true);
      var backlog = topics.analyzeSubscriptionBacklog(topic, "s", Optional.empty());
      assert backlog.getEntries() == 2 && backlog.getMessages() == 71 && !backlog.isAborted() : backlog;

      long ledger = ((MessageIdAdv) first).getLedgerId();
      for (int index : new int[] {0, 63, 69}) {
        for (boolean excluded : new boolean[] {false, true}) {
          topics.resetCursor(topic, "s", new BatchMessageIdImpl(ledger, 1, -1, index), excluded);
          try (var consumer = client.newConsumer().topic(topic).subscriptionName("s").subscribe()) {
            int next = consumer.receive(30, TimeUnit.SECONDS).getData()[0];
            assert next == index + (excluded ? 1 : 0) : index + " " + excluded + ": " + next;
          }
        }
      }
    }
  }
}
