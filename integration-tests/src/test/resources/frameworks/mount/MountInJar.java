import dev.trivet.client.TrivetClient;
import dev.trivet.mount.VolumeMount;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Arguments: the endpoint, the CA, a volume and a directory. */
public class MountInJar {
  public static void main(String[] arguments) throws Exception {
    try (TrivetClient client =
            TrivetClient.builder(List.of(arguments[0]))
                .trust(Path.of(arguments[1]))
                .deadline(Duration.ofMinutes(1))
                .connect();
        VolumeMount mount = VolumeMount.open(client, arguments[2], Path.of(arguments[3]), "test")) {
      System.out.println("children " + ProcessHandle.current().children().count());
      Files.write(mount.mountpoint().resolve("file"), new byte[1 << 20]);
    }
  }
}
