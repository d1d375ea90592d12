import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** The queries that several actions share. */
final class Cluster {
  static final ConfigResource DEFAULTS = new ConfigResource(ConfigResource.Type.BROKER, "");

  final Admin admin;
  private final Properties connection;

  Cluster(Properties connection) {
    this.connection = connection;
    admin = Admin.create(with(Map.of()));
  }

  Properties with(Map<String, String> settings) {
    var properties = new Properties();
    properties.putAll(connection);
    properties.putAll(Map.of("client.id", "perdure", "request.timeout.ms", "30000", "default.api.timeout.ms", "60000"));
    properties.put("enable.metrics.push", "false");
    properties.putAll(settings);
    return properties;
  }

  Map<String, TopicDescription> topics(boolean withInternal) throws Exception {
    var names = admin.listTopics(new ListTopicsOptions().listInternal(withInternal)).names().get();
    return new TreeMap<>(admin.describeTopics(names).allTopicNames().get());
  }

  static List<TopicPartition> partitionsOf(Map<String, TopicDescription> topics) {
    var partitions = new ArrayList<TopicPartition>();
    for (var topic : topics.values())
      for (int index = 0; index < topic.partitions().size(); index++) partitions.add(new TopicPartition(topic.name(), index));
    return partitions;
  }

  static ConfigResource topic(String name) {
    return new ConfigResource(ConfigResource.Type.TOPIC, name);
  }

  Map<String, Config> configs(Collection<String> topics) throws Exception {
    var resources = new ArrayList<ConfigResource>();
    for (var name : topics) resources.add(topic(name));
    var configs = new HashMap<String, Config>();
    admin.describeConfigs(resources).all().get().forEach((resource, config) -> configs.put(resource.name(), config));
    return configs;
  }

  Config config(ConfigResource resource) throws Exception {
    return admin.describeConfigs(List.of(resource)).all().get().get(resource);
  }

  /** Returns each partition's end offset: the last stable offset for READ_COMMITTED, and otherwise the high watermark. */
  Map<TopicPartition, Long> ends(List<TopicPartition> partitions, IsolationLevel level) throws Exception {
    var wanted = new HashMap<TopicPartition, OffsetSpec>();
    for (var partition : partitions) wanted.put(partition, OffsetSpec.latest());
    var ends = new HashMap<TopicPartition, Long>();
    admin.listOffsets(wanted, new ListOffsetsOptions(level)).all().get().forEach((key, found) -> ends.put(key, found.offset()));
    return ends;
  }

  void describe(Report report) throws Exception {
    for (var node : admin.describeCluster().nodes().get()) report.row("broker", node.id(), node.host(), addressOf(node.host()));
    var holders = new TreeSet<Integer>();
    for (var topic : topics(true).values()) {
      report.row("topic", topic.name(), topic.topicId());
      for (var partition : topic.partitions()) {
        for (var replica : partition.replicas()) holders.add(replica.id());
        if (partition.leader() == null || partition.leader().isEmpty()) report.row("offline", topic.name() + "-" + partition.partition());
      }
    }
    for (var id : holders) report.row("holder", id);
  }

  private static String addressOf(String host) {
    try {
      return InetAddress.getByName(host).getHostAddress();
    } catch (UnknownHostException error) {
      return "";
    }
  }
}
