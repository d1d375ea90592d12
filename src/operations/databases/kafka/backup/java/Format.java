import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32;
import java.util.zip.CheckedOutputStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;

/**
 * The stored format, which every later release must be able to read. Numbers are big-endian. A byte array or UTF-8 string
 * starts with its 32-bit length, which is -1 for null. A list starts with its 32-bit size. The file contains, in order:
 *
 * <pre>
 * MAGIC
 * the cluster's settings
 * a list of topics (name, partitions, replication factor, settings)
 * for each partition, a series of (source offset, record), terminated by END
 * a list of consumer groups (name, a list of (topic, partition, translated offset, metadata))
 * a list of ACLs (resource type, name, pattern type, principal, host, operation, permission)
 * </pre>
 *
 * A restore renumbers each partition's records from 0. A translated offset is a committed offset in that numbering.
 */
final class Format {
  static final String MAGIC = "perdure-kafka-1";
  static final long END = -1;

  static void writeBytes(DataOutputStream out, byte[] bytes) throws IOException {
    out.writeInt(bytes == null ? -1 : bytes.length);
    if (bytes != null) out.write(bytes);
  }

  static byte[] readBytes(DataInputStream in) throws IOException {
    int length = in.readInt();
    if (length < 0) return null;
    var bytes = new byte[length];
    in.readFully(bytes);
    return bytes;
  }

  static void writeText(DataOutputStream out, String... texts) throws IOException {
    for (var text : texts) writeBytes(out, text.getBytes(StandardCharsets.UTF_8));
  }

  static String readText(DataInputStream in) throws IOException {
    return new String(readBytes(in), StandardCharsets.UTF_8);
  }

  static void writeSettings(DataOutputStream out, Map<String, String> settings) throws IOException {
    out.writeInt(settings.size());
    for (var each : settings.entrySet()) writeText(out, each.getKey(), each.getValue());
  }

  static Map<String, String> readSettings(DataInputStream in) throws IOException {
    var settings = new TreeMap<String, String>();
    for (int left = in.readInt(); left > 0; left--) settings.put(readText(in), readText(in));
    return settings;
  }

  static void writeRecord(DataOutputStream out, long timestamp, byte[] key, byte[] value, Header[] headers) throws IOException {
    out.writeLong(timestamp);
    writeBytes(out, key);
    writeBytes(out, value);
    out.writeInt(headers.length);
    for (var header : headers) {
      writeText(out, header.key());
      writeBytes(out, header.value());
    }
  }

  static ProducerRecord<byte[], byte[]> readRecord(DataInputStream in, TopicPartition partition) throws IOException {
    long timestamp = in.readLong();
    var key = readBytes(in);
    var value = readBytes(in);
    var headers = new ArrayList<Header>();
    for (int left = in.readInt(); left > 0; left--) headers.add(new RecordHeader(readText(in), readBytes(in)));
    return new ProducerRecord<>(partition.topic(), partition.partition(), timestamp, key, value, headers);
  }

  /** Counts a sequence of records and computes their CRC-32. Offsets are not part of the checksum. */
  static final class Digest {
    private final CRC32 crc = new CRC32();
    private final DataOutputStream out;
    long count;

    Digest() {
      this(OutputStream.nullOutputStream());
    }

    /** Also writes the records to `copy`. */
    Digest(OutputStream copy) {
      out = new DataOutputStream(new CheckedOutputStream(copy, crc));
    }

    void add(ConsumerRecord<byte[], byte[]> record) throws IOException {
      writeRecord(out, record.timestamp(), record.key(), record.value(), record.headers().toArray());
      count++;
    }

    void add(ProducerRecord<byte[], byte[]> record) throws IOException {
      writeRecord(out, record.timestamp(), record.key(), record.value(), record.headers().toArray());
      count++;
    }

    String checksum() {
      return Long.toHexString(crc.getValue());
    }
  }
}
