import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Rows of tab-separated fields, which decide.ts reads. */
final class Report {
  private final StringBuilder text = new StringBuilder();

  void row(String kind, Object... fields) {
    text.append(kind);
    for (var field : fields) text.append('\t').append(String.valueOf(field).replaceAll("[\t\r\n]", " "));
    text.append('\n');
  }

  void writeTo(String path) throws IOException {
    try (var out = new FileOutputStream(path)) {
      out.write(text.toString().getBytes(StandardCharsets.UTF_8));
    }
  }
}
