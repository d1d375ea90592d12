import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.config.ConfigResource;

/** Saves per-broker retention overrides, so that a restored cluster does not delete records that the source keeps. */
final class Retention {
  private static final String POLICY = "log.cleanup.policy";

  /** Converts the overrides into cluster defaults. If the brokers disagree about a limit, the default is no limit. */
  static Map<String, String> ofBrokers(Cluster cluster) throws Exception {
    var brokers = new ArrayList<Config>();
    for (var node : cluster.admin.describeCluster().nodes().get())
      brokers.add(cluster.config(new ConfigResource(ConfigResource.Type.BROKER, node.idString())));
    var defaults = new HashMap<String, String>();
    for (var name : List.of("log.retention.ms", "log.retention.bytes", POLICY)) {
      if (brokers.stream().noneMatch(each -> each.get(name).source() == ConfigSource.DYNAMIC_BROKER_CONFIG)) continue;
      boolean agree = brokers.stream().map(each -> each.get(name).value()).distinct().count() == 1;
      if (!agree && name.equals(POLICY)) throw new Refusal("the brokers differ in " + POLICY + ". Give them the same value");
      defaults.put(name, agree ? brokers.get(0).get(name).value() : "-1");
    }
    return defaults;
  }
}
