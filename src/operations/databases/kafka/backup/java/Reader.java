import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Reads the committed records of one partition at a time. It joins no group, and leaves nothing in the cluster. */
final class Reader {
  /** How long a read may stall. An open transaction blocks reading, and times out after 60 s by default. */
  private static final Duration STALL = Duration.ofSeconds(90);

  interface Sink {
    void accept(ConsumerRecord<byte[], byte[]> record) throws Exception;
  }

  private final KafkaConsumer<byte[], byte[]> consumer;

  Reader(Cluster cluster) {
    var settings = Map.of(
        "isolation.level", "read_committed",
        "auto.offset.reset", "none",
        "allow.auto.create.topics", "false",
        "fetch.max.wait.ms", "20",
        "receive.buffer.bytes", "-1");
    consumer = new KafkaConsumer<>(cluster.with(settings), new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  /**
   * Reads all records before the offset `end`. With `catchesUp`, continues to the end of the log. Compacted topics need
   * that: if a key is written again after `end`, compaction may delete its old record before we read it. Stopping at
   * `end` would then miss the key altogether.
   */
  void read(TopicPartition partition, long end, boolean catchesUp, Sink sink) throws Exception {
    if (end == 0) return;
    var only = List.of(partition);
    consumer.assign(only);
    consumer.seekToBeginning(only);
    long position = consumer.position(partition);
    long advanced = System.nanoTime();
    boolean hasRead = false;
    while (position < end || (catchesUp && consumer.currentLag(partition).orElse(1) > 0)) {
      try {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          hasRead = true;
          if (catchesUp || record.offset() < end) sink.accept(record);
        }
      } catch (OffsetOutOfRangeException error) {
        if (hasRead) throw new Refusal("records of " + partition + " were deleted while it was read. Try again, or raise its retention");
        consumer.seekToBeginning(only);
      }
      long next = consumer.position(partition);
      if (next > position) advanced = System.nanoTime();
      position = next;
      if (System.nanoTime() - advanced > STALL.toNanos()) throw stalled(partition, position);
    }
  }

  private Refusal stalled(TopicPartition partition, long position) {
    var cause = consumer.currentLag(partition).orElse(1) == 0
        ? "a transaction is still open there. See kafka-transactions.sh"
        : "its leader sends no records";
    return new Refusal(partition + " cannot be read beyond offset " + position + ": " + cause);
  }
}
