import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/** Reports the parts of the cluster that a backup does not save, such as client quotas. */
final class Omissions {
  static void report(Cluster cluster, Report report) throws Exception {
    if (!cluster.admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().isEmpty())
      report.row("missing", "client quotas", "set them again after a restore");
    for (var node : cluster.admin.describeCluster().nodes().get())
      for (var entry : cluster.config(new ConfigResource(ConfigResource.Type.BROKER, node.idString())).entries())
        if (entry.source() == ConfigSource.DYNAMIC_BROKER_CONFIG)
          report.row("missing", entry.name() + " of broker " + node.id(), "dynamic settings of single brokers are not saved");
    try {
      for (var user : cluster.admin.describeUserScramCredentials().users().get())
        report.row("missing", "SCRAM user " + user, "Kafka does not reveal credentials");
    } catch (ExecutionException error) {
      // KRaft has no SCRAM before 3.5.
      if (!(error.getCause() instanceof UnsupportedVersionException)) throw error;
    }
    try {
      for (var group : cluster.admin.listGroups().all().get())
        if (group.protocol().equals("share") || group.protocol().equals("streams"))
          report.row("missing", group.protocol() + " group " + group.groupId(), "only the offsets of consumer groups are saved");
    } catch (NoSuchMethodError error) {
      // The method is missing in Kafka 3, which has no such groups to report.
    }
  }
}
