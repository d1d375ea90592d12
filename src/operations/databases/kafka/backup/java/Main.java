import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.util.Properties;

/**
 * Copies records in and out of Kafka. Kafka's console tools cannot be used, because they are not binary-safe.
 *
 * The arguments are the path to write a report to, and the action. The client configuration is read from stdin. Records
 * are read from descriptor 3 and written to descriptor 4. Stdout is avoided, because the JVM may log to it.
 */
public final class Main {
  private static final int BUFFER_BYTES = 1 << 16;

  public static void main(String[] args) {
    try {
      var properties = new Properties();
      properties.load(System.in);
      var report = new Report();
      run(args[1], new Cluster(properties), report);
      report.writeTo(args[0]);
      System.exit(0);
    } catch (Throwable error) {
      System.err.println(error instanceof Refusal ? error.getMessage() : Refusal.causeOf(error));
      System.exit(1);
    }
  }

  private static void run(String action, Cluster cluster, Report report) throws Exception {
    switch (action) {
      case "describe":
        cluster.describe(report);
        break;
      case "count":
        Count.run(cluster, report);
        break;
      case "save":
        try (var out = new DataOutputStream(new BufferedOutputStream(new FileOutputStream("/dev/fd/4"), BUFFER_BYTES))) {
          new Save(cluster, out, report).run();
        }
        break;
      case "load":
      case "load-test":
        var in = new DataInputStream(new BufferedInputStream(new FileInputStream("/dev/fd/3"), BUFFER_BYTES));
        new Load(cluster, in).run(action.equals("load-test"), report);
        break;
      default:
        throw new Refusal("unknown action " + action);
    }
  }
}
