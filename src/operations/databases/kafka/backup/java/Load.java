import java.io.DataInputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Restores a backup. It deletes nothing. If an earlier run was interrupted, it resumes where that run stopped. */
final class Load {
  private static final String MAX_BYTES = String.valueOf(64 << 20);
  private static final String UNLIMITED = String.valueOf(Long.MAX_VALUE);
  /** With these settings, a topic accepts every record as it is, and keeps it. */
  private static final Map<String, String> LOADING = Map.of(
      "cleanup.policy", "delete",
      "retention.ms", "-1",
      "retention.bytes", "-1",
      "max.message.bytes", MAX_BYTES,
      "segment.bytes", String.valueOf(128 << 20),
      "message.timestamp.type", "CreateTime",
      "message.timestamp.difference.max.ms", UNLIMITED,
      "message.timestamp.before.max.ms", UNLIMITED,
      "message.timestamp.after.max.ms", UNLIMITED);
  private static final Set<String> CLEANUP = Set.of("cleanup.policy", "retention.ms", "retention.bytes");

  private static final long DAY_MS = 86_400_000;

  private final Map<String, Long> oldestByTopic = new HashMap<>();
  private final Cluster cluster;
  private final DataInputStream in;
  private final Reader reader;
  private final KafkaProducer<byte[], byte[]> producer;
  private final AtomicReference<Refusal> failure = new AtomicReference<>();

  Load(Cluster cluster, DataInputStream in) {
    this.cluster = cluster;
    this.in = in;
    reader = new Reader(cluster);
    // Send one request at a time, to keep the records in order. With two in flight, a newly created partition could
    // reject the first batch and accept the second.
    var settings = Map.of(
        "enable.idempotence", "true",
        "max.in.flight.requests.per.connection", "1",
        // Use gzip, because consumers must decompress these batches, and every client library supports gzip.
        "compression.type", "gzip",
        "compression.gzip.level", "1",
        "batch.size", "524288",
        "linger.ms", "20",
        "max.request.size", MAX_BYTES,
        "buffer.memory", MAX_BYTES);
    producer = new KafkaProducer<>(cluster.with(settings), new ByteArraySerializer(), new ByteArraySerializer());
  }

  /** Loads the backup. A restore test leaves retention and compaction off, so that it can compare every record. */
  void run(boolean isTest, Report report) throws Exception {
    if (!Format.readText(in).equals(Format.MAGIC)) throw new Refusal("the backup has an unknown format");
    var defaults = Format.readSettings(in);
    var topics = new ArrayList<NewTopic>();
    for (int left = in.readInt(); left > 0; left--)
      topics.add(new NewTopic(Format.readText(in), in.readInt(), in.readShort()).configs(Format.readSettings(in)));

    var existing = cluster.topics(false);
    for (var topic : topics) {
      if (!existing.containsKey(topic.name())) create(topic);
      else if (existing.get(topic.name()).partitions().size() != topic.numPartitions()) throw taken(topic.name());
    }
    for (var topic : topics) loadTopic(topic);
    producer.flush();
    if (failure.get() != null) throw failure.get();
    for (int left = in.readInt(); left > 0; left--) loadGroup();
    alter(Cluster.DEFAULTS, defaults);
    for (var topic : topics) {
      boolean wouldExpire = !isTest && wouldExpire(topic, defaults);
      configure(topic, isTest ? CLEANUP : wouldExpire ? Set.of("retention.ms") : Set.of());
      if (wouldExpire) report.row("kept", topic.name(), topic.configs().getOrDefault("retention.ms", ""));
    }
    Acls.load(cluster, in);
  }

  private static Refusal taken(String topic) {
    return new Refusal("a client has created or written to topic " + topic + ". Stop the clients, delete the topic, and restore again");
  }

  /** Retries a query about a new topic, because the topic takes a moment to reach every broker. */
  private static <T> T onceKnown(Callable<T> query) throws Exception {
    for (int attempt = 0; ; attempt++) {
      try {
        return query.call();
      } catch (ExecutionException error) {
        if (attempt == 300 || !(error.getCause() instanceof UnknownTopicOrPartitionException)) throw error;
        Thread.sleep(200);
      }
    }
  }

  private void create(NewTopic saved) throws Exception {
    // The dry run proves that the saved settings are valid, and lists the settings that this Kafka version knows.
    var known = cluster.admin.createTopics(List.of(saved), new CreateTopicsOptions().validateOnly(true)).config(saved.name()).get();
    var settings = new HashMap<>(LOADING);
    settings.keySet().removeIf(name -> known.get(name) == null);
    settings.put("min.insync.replicas", String.valueOf(Math.min(2, saved.replicationFactor())));
    var topic = new NewTopic(saved.name(), saved.numPartitions(), saved.replicationFactor()).configs(settings);
    cluster.admin.createTopics(List.of(topic)).all().get();
  }

  private void loadTopic(NewTopic topic) throws Exception {
    var partitions = new ArrayList<TopicPartition>();
    for (int index = 0; index < topic.numPartitions(); index++) partitions.add(new TopicPartition(topic.name(), index));
    var config = onceKnown(() -> cluster.config(Cluster.topic(topic.name())));
    boolean isLoading = config.entries().stream().allMatch(each -> !LOADING.containsKey(each.name()) || LOADING.get(each.name()).equals(each.value()));
    var ends = onceKnown(() -> cluster.ends(partitions, IsolationLevel.READ_UNCOMMITTED));
    for (var partition : partitions) loadPartition(partition, ends.get(partition), isLoading);
  }

  private void loadPartition(TopicPartition partition, long present, boolean isLoading) throws Exception {
    var skipped = new Format.Digest();
    boolean hasMore = in.readLong() != Format.END;
    for (; hasMore && skipped.count < present; hasMore = in.readLong() != Format.END) skipped.add(nextRecord(partition));
    var found = new Format.Digest();
    reader.read(partition, skipped.count, false, found::add);
    if (!found.checksum().equals(skipped.checksum()) || (hasMore && !isLoading)) throw taken(partition.topic());

    for (long offset = present; hasMore; offset++, hasMore = in.readLong() != Format.END) {
      if (failure.get() != null) throw failure.get();
      long expected = offset;
      producer.send(nextRecord(partition), (written, error) -> {
        if (error != null) failure.compareAndSet(null, new Refusal(partition + " rejected a record: " + Refusal.causeOf(error)));
        else if (written.offset() != expected) failure.compareAndSet(null, taken(partition.topic()));
      });
    }
  }

  private void loadGroup() throws Exception {
    var group = Format.readText(in);
    var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
    for (int left = in.readInt(); left > 0; left--)
      offsets.put(new TopicPartition(Format.readText(in), in.readInt()), new OffsetAndMetadata(in.readLong(), Format.readText(in)));
    try {
      onceKnown(() -> cluster.admin.alterConsumerGroupOffsets(group, offsets).all().get());
    } catch (ExecutionException error) {
      if (!(error.getCause() instanceof UnknownMemberIdException)) throw error;
      throw new Refusal("group " + group + " has active consumers. Stop them, and restore again");
    }
  }

  private ProducerRecord<byte[], byte[]> nextRecord(TopicPartition partition) throws Exception {
    var record = Format.readRecord(in, partition);
    if (record.timestamp() != null) oldestByTopic.merge(partition.topic(), record.timestamp(), Math::min);
    return record;
  }

  /** Whether the topic's own retention would delete restored records within a day. They keep their timestamps. */
  private boolean wouldExpire(NewTopic topic, Map<String, String> defaults) throws Exception {
    Long oldest = oldestByTopic.get(topic.name());
    if (oldest == null) return false;
    var trial = new NewTopic("perdure-dry-run", 1, topic.replicationFactor()).configs(topic.configs());
    var known = cluster.admin.createTopics(List.of(trial), new CreateTopicsOptions().validateOnly(true)).config(trial.name()).get();
    // The controller may not have applied the restored defaults yet.
    String policy = topic.configs().getOrDefault("cleanup.policy", defaults.getOrDefault("log.cleanup.policy", known.get("cleanup.policy").value()));
    long retention = Long.parseLong(topic.configs().getOrDefault("retention.ms", defaults.getOrDefault("log.retention.ms", known.get("retention.ms").value())));
    return policy.contains("delete") && retention >= 0 && System.currentTimeMillis() + DAY_MS - oldest > retention;
  }

  /** Gives a topic its saved settings, except for those in `staying`. */
  private void configure(NewTopic topic, Set<String> staying) throws Exception {
    var resource = Cluster.topic(topic.name());
    var settings = new HashMap<String, String>();
    for (var entry : onceKnown(() -> cluster.config(resource)).entries())
      if (entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG) settings.put(entry.name(), null);
    settings.putAll(topic.configs());
    settings.keySet().removeAll(staying);
    alter(resource, settings);
  }

  /** A null value removes the setting. */
  private void alter(ConfigResource resource, Map<String, String> settings) throws Exception {
    var changes = new ArrayList<AlterConfigOp>();
    settings.forEach((name, value) -> changes.add(new AlterConfigOp(new ConfigEntry(name, value), value == null ? OpType.DELETE : OpType.SET)));
    if (!changes.isEmpty()) cluster.admin.incrementalAlterConfigs(Map.of(resource, changes)).all().get();
  }
}
