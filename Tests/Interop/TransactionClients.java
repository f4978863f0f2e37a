import com.google.gson.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.pulsar.client.admin.PulsarAdmin;
import org.apache.pulsar.client.api.*;
import org.apache.pulsar.client.api.transaction.*;
import org.apache.pulsar.client.impl.MessageIdImpl;
import org.apache.pulsar.client.impl.PulsarClientImpl;
import org.apache.pulsar.common.naming.TopicName;

/** Calls Pulsar's Java client for java_transactions.py. Each line of input is a request, and gets a line with its result. */
@SuppressWarnings("unchecked")
public class TransactionClients {
  static final Gson GSON = new GsonBuilder().serializeNulls().create();
  static final int WAIT_SECONDS = 60;
  static final List<Object> objects = new ArrayList<>();
  static JsonObject request;

  public static class Order {
    public String item;
  }

  public static void main(String[] arguments) {
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      request = JsonParser.parseString(lines.nextLine()).getAsJsonObject();
      Map<String, Object> result = new HashMap<>();
      try {
        result.put("value", perform(text("verb")));
      } catch (Exception error) {
        result.put("error", describe(error));
      }
      System.out.println("result: " + GSON.toJson(result));
    }
    Runtime.getRuntime().halt(0);
  }

  static Object perform(String verb) throws Exception {
    Object target = object("target");
    switch (verb) {
      case "client": return keep(client());
      case "producer": return keep(done(((PulsarClient) target).newProducer(schema()).topic(text("topic"))
          .loadConf(settings()).sendTimeout(0, TimeUnit.SECONDS).createAsync()));
      case "consumer": return keep(done(((PulsarClient) target).newConsumer(schema()).loadConf(settings()).topic(text("topic"))
          .subscriptionName(request.has("subscription") ? text("subscription") : "s")
          .subscriptionInitialPosition(SubscriptionInitialPosition.Earliest)
          .enableBatchIndexAcknowledgment(true).isAckReceiptEnabled(true)
          .acknowledgmentGroupTime(0, TimeUnit.SECONDS).subscribeAsync()));
      case "reader": return keep(done(((PulsarClient) target).newReader(schema()).topic(text("topic"))
          .readCompacted(request.has("compacted")).startMessageId(MessageId.earliest).createAsync()));
      case "reader_at": return keep(done(((PulsarClient) target).newReader(schema()).topic(text("topic"))
          .startMessageId(messageId()).startMessageIdInclusive().receiverQueueSize(2).createAsync()));
      case "message_id": return numbers(((Message<?>) target).getMessageId());
      case "last_id": return numbers(done(((Consumer<?>) target).getLastMessageIdsAsync()).get(0));
      case "seek": return done(((Consumer<?>) target).seekAsync(messageId()));
      case "begin": return keep(begin((PulsarClient) target, request.get("timeout_ms").getAsLong()));
      case "id": return List.of(((Transaction) target).getTxnID().getMostSigBits(), ((Transaction) target).getTxnID().getLeastSigBits());
      case "commit": return done(((Transaction) target).commit());
      case "abort": return done(((Transaction) target).abort());
      case "commit_by_id": return done(((PulsarClientImpl) target).getTcClient().commitAsync(
          new TxnID(request.get("high").getAsLong(), request.get("low").getAsLong())));
      case "send": return send((Producer<Object>) target);
      case "receive": return keep(Objects.requireNonNull(target instanceof Reader<?> reader
          ? reader.readNext(WAIT_SECONDS, TimeUnit.SECONDS)
          : ((Consumer<?>) target).receive(WAIT_SECONDS, TimeUnit.SECONDS), "no message has arrived"));
      case "value": return ((Message<?>) target).getValue();
      case "has_message": return done(((Reader<?>) target).hasMessageAvailableAsync());
      case "acknowledge": return acknowledge((Consumer<?>) target, ((Message<?>) object("message")).getMessageId());
      case "acknowledge_each": return acknowledgeEach((Consumer<?>) target, request.get("count").getAsInt());
      case "is_at_end": return ((Consumer<?>) target).hasReachedEndOfTopic();
      case "peek": return peek(TransactionIsolationLevel.valueOf(text("level")));
      case "redeliver": ((Consumer<?>) target).redeliverUnacknowledgedMessages(); return null;
      case "pipeline": return keep(new Pipeline((PulsarClient) target, object("consumer"), object("first"), object("second")));
      case "fail_lookups": return failLookups((PulsarClientImpl) target, request.get("count").getAsInt());
      case "progress": return ((Pipeline) target).progress();
      case "close": ((AutoCloseable) target).close(); return null;
      default: throw new IllegalArgumentException("unknown verb " + verb);
    }
  }

  static PulsarClient client() throws Exception {
    ClientBuilder builder = PulsarClient.builder().serviceUrl(text("url")).enableTransaction(true)
        .maxBackoffInterval(1, TimeUnit.SECONDS);
    if (request.has("token")) builder.authentication(AuthenticationFactory.token(text("token")));
    if (request.has("trust")) builder.tlsTrustCertsFilePath(text("trust"));
    return builder.build();
  }

  static Transaction begin(PulsarClient client, long timeoutMs) throws Exception {
    return done(client.newTransaction().withTransactionTimeout(timeoutMs, TimeUnit.MILLISECONDS).build());
  }

  static Object send(Producer<Object> producer) throws Exception {
    Transaction transaction = object("transaction");
    List<CompletableFuture<MessageId>> receipts = new ArrayList<>();
    for (JsonElement value : request.getAsJsonArray("values")) {
      var message = transaction == null ? producer.newMessage() : producer.newMessage(transaction);
      message.value(value.isJsonObject() ? GSON.fromJson(value, Order.class) : value.getAsString());
      if (request.has("key")) message.key(text("key"));
      if (request.has("sequence")) message.sequenceId(request.get("sequence").getAsLong());
      if (request.has("deliver_at_ms")) message.deliverAt(request.get("deliver_at_ms").getAsLong());
      receipts.add(message.sendAsync());
    }
    for (var receipt : receipts) done(receipt);
    return null;
  }

  static Object acknowledge(Consumer<?> consumer, MessageId id) throws Exception {
    Transaction transaction = object("transaction");
    return done(request.has("cumulative") ? consumer.acknowledgeCumulativeAsync(id, transaction) : consumer.acknowledgeAsync(id, transaction));
  }

  static Object acknowledgeEach(Consumer<?> consumer, int count) throws Exception {
    for (int done = 0; done < count; done++) acknowledge(consumer, consumer.receive(WAIT_SECONDS, TimeUnit.SECONDS).getMessageId());
    return null;
  }

  /** Returns the number of failures. The client's own threads are slow meanwhile, as on a busy machine. */
  static int failLookups(PulsarClientImpl client, int count) throws Exception {
    var end = new CompletableFuture<Void>();
    for (int thread = 0; thread < client.getConfiguration().getNumIoThreads(); thread++) occupy(client.getInternalExecutorService(), end);
    int failures = 0;
    for (int round = 0; round < count; round++) {
      // The coordinators reconnect about 100 ms after each failure.
      LockSupport.parkNanos((100 + round % 20 * 10) * 1_000_000L);
      var lookup = client.getLookup().getPartitionedTopicMetadata(TopicName.get(text("topic")), true);
      if (done(lookup.handle((metadata, error) -> error != null))) failures++;
    }
    end.complete(null);
    return failures;
  }

  static void occupy(Executor executor, Future<?> end) {
    executor.execute(() -> {
      LockSupport.parkNanos(50_000_000);
      if (!end.isDone()) occupy(executor, end);
    });
  }

  static List<String> peek(TransactionIsolationLevel level) throws Exception {
    try (var admin = PulsarAdmin.builder().serviceHttpUrl(text("url")).build()) {
      return admin.topics().peekMessages(text("topic"), "s", 10, false, level).stream().map(one -> new String(one.getData())).toList();
    }
  }

  /** Copies each input to two topics. It remembers no inputs, so only transactions keep it from repeating or losing one. */
  static class Pipeline implements AutoCloseable {
    final AtomicInteger commits = new AtomicInteger(), failures = new AtomicInteger();
    final Thread thread;
    volatile boolean isClosed;

    Pipeline(PulsarClient client, Consumer<Order> consumer, Producer<Order> first, Producer<Order> second) {
      thread = new Thread(() -> {
        while (!isClosed) step(client, consumer, List.of(first, second));
      });
      thread.start();
    }

    void step(PulsarClient client, Consumer<Order> consumer, List<Producer<Order>> producers) {
      Transaction transaction = null;
      try {
        List<CompletableFuture<?>> steps = new ArrayList<>();
        Message<Order> input;
        for (int count = 0; count < 5 && (input = consumer.receive(50, TimeUnit.MILLISECONDS)) != null; count++) {
          if (transaction == null) transaction = begin(client, 8000);
          Order output = input.getValue();
          output.item = output.item.toUpperCase();
          for (var producer : producers) steps.add(producer.newMessage(transaction).key(output.item).value(output).sendAsync());
          steps.add(consumer.acknowledgeAsync(input.getMessageId(), transaction));
        }
        if (transaction == null) return;
        CompletableFuture.allOf(steps.toArray(CompletableFuture[]::new)).get(8, TimeUnit.SECONDS);
        // The application's work, which makes it likely that a fault meets an open transaction.
        Thread.sleep(10);
        transaction.commit().get(8, TimeUnit.SECONDS);
        commits.incrementAndGet();
      } catch (Exception error) {
        failures.incrementAndGet();
        System.out.println(java.time.Instant.now() + " " + (transaction == null ? "begin" : transaction.getTxnID()) + ": " + describe(error));
        if (transaction != null) transaction.abort();
        consumer.redeliverUnacknowledgedMessages();
        // A lasting failure would otherwise flood the output.
        LockSupport.parkNanos(100_000_000);
      }
    }

    Map<String, Integer> progress() {
      return Map.of("commits", commits.get(), "failures", failures.get());
    }

    public void close() throws InterruptedException {
      isClosed = true;
      thread.join();
    }
  }

  static MessageId messageId() {
    JsonArray id = request.getAsJsonArray("id");
    return new MessageIdImpl(id.get(0).getAsLong(), id.get(1).getAsLong(), -1);
  }

  static List<Long> numbers(MessageId id) {
    return List.of(((MessageIdAdv) id).getLedgerId(), ((MessageIdAdv) id).getEntryId());
  }

  static Schema<?> schema() {
    return request.has("avro") ? Schema.AVRO(Order.class) : Schema.STRING;
  }

  static Map<String, Object> settings() {
    return request.has("settings") ? GSON.fromJson(request.get("settings"), Map.class) : Map.of();
  }

  static String text(String name) {
    return request.get(name).getAsString();
  }

  static <T> T object(String name) {
    return request.has(name) ? (T) objects.get(request.get(name).getAsInt()) : null;
  }

  static Map<String, Integer> keep(Object object) {
    objects.add(object);
    return Map.of("handle", objects.size() - 1);
  }

  static <T> T done(CompletableFuture<T> future) throws Exception {
    return future.get(WAIT_SECONDS, TimeUnit.SECONDS);
  }

  static String describe(Throwable error) {
    return error.getClass().getSimpleName() + ": " + error.getMessage() + (error.getCause() == null ? "" : " <- " + describe(error.getCause()));
  }
}
