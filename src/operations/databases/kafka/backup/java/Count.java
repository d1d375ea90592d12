import org.apache.kafka.common.IsolationLevel;

/** Reads every record of a restored cluster. */
final class Count {
  static void run(Cluster cluster, Report report) throws Exception {
    var partitions = Cluster.partitionsOf(cluster.topics(false));
    var ends = cluster.ends(partitions, IsolationLevel.READ_COMMITTED);
    var reader = new Reader(cluster);
    for (var partition : partitions) {
      var digest = new Format.Digest();
      try {
        reader.read(partition, ends.get(partition), false, digest::add);
        report.row("partition", partition, digest.count, digest.checksum(), ends.get(partition));
      } catch (Refusal refusal) {
        report.row("unread", partition);
      }
    }
  }
}
