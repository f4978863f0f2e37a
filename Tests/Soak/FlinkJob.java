import java.io.File;
import java.io.FileReader;
import java.util.Map;
import java.util.Properties;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.pulsar.sink.PulsarSink;
import org.apache.flink.connector.pulsar.source.PulsarSource;
import org.apache.flink.connector.pulsar.source.enumerator.cursor.StopCursor;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * SETTINGS CHECKPOINTS INPUT OUTPUT [CHECKPOINT]: copies a topic with an exactly-once sink. Without an input, it writes 50 consecutive
 * numbers a second. The transaction timeout is Flink's default of three hours.
 *
 * With the property `brake`, the job ends at the input's last message, and copies only ten a second while that file exists.
 */
public class FlinkJob {
  public static void main(String[] args) throws Exception {
    var settings = new Properties();
    settings.load(new FileReader(args[0]));
    var configuration = Configuration.fromMap(Map.of(
        "execution.checkpointing.interval", "5s",
        "execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION",
        "state.checkpoints.dir", args[1],
        "rest.bind-address", "127.0.0.1",
        "jobmanager.bind-host", "127.0.0.1",
        "taskmanager.bind-host", "127.0.0.1"));
    if (args.length > 4) configuration.setString("execution.savepoint.path", args[4]);
    var flink = StreamExecutionEnvironment.createLocalEnvironment(1, configuration);
    input(flink, args[2], settings).sinkTo(PulsarSink.<String>builder().setProperties(settings).setTopics(args[3])
        .setSerializationSchema(new SimpleStringSchema()).setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).build());
    flink.execute();
    // After a redirect, the Java client leaves a lookup thread running.
    System.exit(0);
  }

  static DataStream<String> input(StreamExecutionEnvironment flink, String topic, Properties settings) {
    if (topic.isEmpty()) {
      return flink.fromSequence(0, 50_000).map(number -> {
        Thread.sleep(20);
        return number.toString();
      });
    }
    var source = PulsarSource.<String>builder().setProperties(settings).setTopics(topic)
        .setSubscriptionName("flink").setDeserializationSchema(new SimpleStringSchema());
    String brake = System.getProperty("brake");
    if (brake != null) {
      // Otherwise the source would fetch all of its input before a failover.
      source.setBoundedStopCursor(StopCursor.latest()).setConfig(Configuration.fromMap(Map.of(
          "pulsar.consumer.receiverQueueSize", "10", "pulsar.source.maxFetchRecords", "10")));
    }
    return flink.fromSource(source.build(), WatermarkStrategy.noWatermarks(), "input").map(value -> {
      if (brake != null && new File(brake).exists()) Thread.sleep(100);
      return value;
    });
  }
}
