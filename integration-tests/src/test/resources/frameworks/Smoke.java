import dev.trivet.client.TrivetClient;
import dev.trivet.nio.TrivetFileSystems;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/** Arguments: the endpoint, the CA, and a name for a key, a bucket and a volume. */
public class Smoke {
  public static void main(String[] arguments) throws Exception {
    String name = arguments[2];
    byte[] content = new byte[1 << 20];
    new Random(1).nextBytes(content);
    try (TrivetClient client =
        TrivetClient.builder(List.of(arguments[0]))
            .trust(Path.of(arguments[1]))
            .deadline(Duration.ofMinutes(1))
            .connect()) {
      client.keys().put(name, "value");
      System.out.println("key " + client.keys().get(name).orElseThrow().getValue().toStringUtf8());

      client.blobs().ensureBucket(name);
      client.blobs().put(name, "blob", () -> new ByteArrayInputStream(content));
      ByteArrayOutputStream blob = new ByteArrayOutputStream();
      client.blobs().get(name, "blob", blob);
      System.out.println("blob " + Arrays.equals(blob.toByteArray(), content));

      client.volumes().create(name, 0, false);
      try (FileSystem volume = TrivetFileSystems.open(client, name)) {
        Files.write(volume.getPath("/file"), content);
      }
      try (FileSystem volume = TrivetFileSystems.open(client, name)) {
        byte[] file = Files.readAllBytes(volume.getPath("/file"));
        System.out.println("file " + Arrays.equals(file, content));
      }
    }
  }
}
