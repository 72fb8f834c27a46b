import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Properties;
import java.util.stream.Collectors;

/** Reads one properties file per line, as base64. Prints its names and values as base64 of UTF-16, or "refused". */
public class LoadProperties {
  public static void main(String[] args) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      Properties properties = new Properties();
      try {
        properties.load(new StringReader(new String(Base64.getDecoder().decode(line), StandardCharsets.UTF_8)));
        System.out.println(properties.stringPropertyNames().stream()
            .map(name -> encode(name) + ":" + encode(properties.getProperty(name)))
            .collect(Collectors.joining(" ")));
      } catch (IllegalArgumentException e) {
        System.out.println("refused");
      }
    }
  }

  private static String encode(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_16LE));
  }
}
