import java.nio.ByteBuffer;
import java.util.*;
import java.util.concurrent.*;
import org.apache.pulsar.client.api.*;

/** The client of transactions.py, for any Pulsar broker. Each line of input is a command, and gets a line with its result. */
public class TransactionLoad {
  static final int PAYLOAD_BYTES = 100, WAIT_SECONDS = 60;
  static PulsarClient client;
  static Producer<byte[]> inputs;
  static Consumer<byte[]> source;
  static final List<Producer<byte[]>> outputs = new ArrayList<>();
  static final List<Consumer<byte[]>> checkers = new ArrayList<>();
  /** The inputs of the current round have the numbers from `first`. */
  static int first, count;

  public static void main(String[] arguments) {
    try {
      client = PulsarClient.builder().serviceUrl(arguments[0]).enableTransaction(true).build();
      source = consumer("inputs");
      inputs = producer("inputs");
      for (String topic : List.of("invoices", "parcels")) {
        checkers.add(consumer(topic));
        outputs.add(producer(topic));
      }
      for (var lines = new Scanner(System.in); lines.hasNext(); ) {
        String result = switch (lines.next()) {
          case "fill" -> fill(lines.nextInt());
          case "run" -> run(lines.nextInt(), lines.nextInt());
          default -> check();
        };
        System.out.println("result: " + result);
      }
    } catch (Exception error) {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
    Runtime.getRuntime().halt(0);
  }

  static Producer<byte[]> producer(String topic) throws Exception {
    return client.newProducer().topic(topic).enableBatching(false).sendTimeout(0, TimeUnit.SECONDS)
        .maxPendingMessages(1000).blockIfQueueFull(true).create();
  }

  static Consumer<byte[]> consumer(String topic) throws Exception {
    return client.newConsumer().topic(topic).subscriptionName("s").subscriptionType(SubscriptionType.Shared).subscribe();
  }

  static Message<byte[]> receive(Consumer<byte[]> consumer) throws Exception {
    return Objects.requireNonNull(consumer.receive(WAIT_SECONDS, TimeUnit.SECONDS), () -> consumer.getTopic() + " lacks a message");
  }

  static String fill(int size) throws Exception {
    first += count;
    count = size;
    CompletableFuture<?>[] receipts = new CompletableFuture<?>[count];
    Arrays.setAll(receipts, index -> inputs.sendAsync(ByteBuffer.allocate(PAYLOAD_BYTES).putInt(first + index).array()));
    CompletableFuture.allOf(receipts).get(WAIT_SECONDS, TimeUnit.SECONDS);
    return "{}";
  }

  /** Runs a transaction for each input. With a rate, its time counts from when it was due. */
  static String run(int concurrency, int rate) throws Exception {
    long[] commits = new long[count], wholes = new long[count];
    CompletableFuture<?>[] all = new CompletableFuture<?>[count];
    Semaphore slots = new Semaphore(concurrency);
    long start = System.nanoTime();
    for (int next = 0; next < count; next++) {
      int index = next;
      Message<byte[]> input = receive(source);
      long due = rate == 0 ? 0 : start + index * 1_000_000_000L / rate;
      while (rate > 0 && System.nanoTime() < due) java.util.concurrent.locks.LockSupport.parkNanos(due - System.nanoTime());
      if (!slots.tryAcquire(WAIT_SECONDS, TimeUnit.SECONDS)) throw new TimeoutException("no transaction ends");
      long began = rate == 0 ? System.nanoTime() : due;
      all[index] = client.newTransaction().build().thenCompose(transaction -> CompletableFuture.allOf(
          outputs.get(0).newMessage(transaction).value(input.getData()).sendAsync(),
          outputs.get(1).newMessage(transaction).value(input.getData()).sendAsync(),
          source.acknowledgeAsync(input.getMessageId(), transaction)).thenCompose(ready -> {
            long asked = System.nanoTime();
            return transaction.commit().thenRun(() -> {
              long now = System.nanoTime();
              commits[index] = now - asked;
              wholes[index] = now - began;
            });
          })).whenComplete((done, error) -> slots.release());
    }
    CompletableFuture.allOf(all).get(WAIT_SECONDS, TimeUnit.SECONDS);
    double seconds = (System.nanoTime() - start) / 1e9;
    return "{\"rate\": " + count / seconds + percentiles("commit", commits) + percentiles("whole", wholes) + "}";
  }

  static String percentiles(String name, long[] nanoseconds) {
    Arrays.sort(nanoseconds);
    return ", \"" + name + "50\": " + nanoseconds[count / 2] / 1e6 + ", \"" + name + "99\": " + nanoseconds[(int) (count * 0.99)] / 1e6;
  }

  /** Both topics must deliver each number of the round once, and then a plain message that ends it. */
  static String check() throws Exception {
    for (int side = 0; side < outputs.size(); side++) {
      Consumer<byte[]> checker = checkers.get(side);
      outputs.get(side).send(new byte[1]);
      BitSet seen = new BitSet(count);
      for (boolean hasEnded = false; !hasEnded || seen.cardinality() < count; ) {
        Message<byte[]> message = receive(checker);
        checker.acknowledgeAsync(message);
        if (message.size() == 1) {
          hasEnded = true;
          continue;
        }
        int index = ByteBuffer.wrap(message.getData()).getInt() - first;
        if (index < 0 || index >= count || seen.get(index)) throw new IllegalStateException(checker.getTopic() + " repeats " + (first + index));
        seen.set(index);
      }
    }
    return "{}";
  }
}
