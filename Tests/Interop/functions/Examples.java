import java.nio.file.*;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.apache.pulsar.functions.api.*;
import org.apache.pulsar.functions.api.Record;
import org.apache.pulsar.io.core.*;

/** The user code of test_functions.py. */
public class Examples {
  /** Emits one number for each byte of a growing file. One at a time, because effectively-once input must not be batched. */
  public static class Numbers implements Source<String> {
    private final Semaphore idle = new Semaphore(1);
    private Path file;
    private int next;

    public void open(Map<String, Object> config, SourceContext context) {
      file = Path.of((String) config.get("file"));
    }

    public Record<String> read() throws Exception {
      idle.acquire();
      while (next >= Files.size(file)) Thread.sleep(20);
      var value = String.valueOf(next);
      return new Record<>() {
        public String getValue() { return value; }
        public void ack() { next++; idle.release(); }
        public void fail() { idle.release(); }
      };
    }

    public void close() {}
  }

  public static class Exclaim implements Function<String, String> {
    public String process(String input, Context context) { return input + "!"; }
  }

  public static class Count implements Function<String, String> {
    public String process(String input, Context context) {
      context.incrCounter(input, 1);
      return input + "=" + context.getCounter(input);
    }
  }

  /** Appends each message to a file. */
  public static class Lines implements Sink<String> {
    private Path file;

    public void open(Map<String, Object> config, SinkContext context) {
      file = Path.of((String) config.get("file"));
    }

    public void write(Record<String> record) throws Exception {
      Files.writeString(file, record.getValue() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      record.ack();
    }

    public void close() {}
  }
}
