import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.ContextHandler;
import org.eclipse.jetty.server.handler.ResourceHandler;
import org.eclipse.jetty.util.resource.PathResourceFactory;
import org.eclipse.jetty.util.resource.ResourceFactory;

/** Arguments: the URI of an empty volume, and the CA. Prints what Jetty responds. */
public class JettyFiles {
  public static void main(String[] arguments) throws Exception {
    try (FileSystem volume =
            FileSystems.newFileSystem(URI.create(arguments[0]), Map.of("cacert", arguments[1]));
        HttpClient http = HttpClient.newHttpClient()) {
      Path site = Files.createDirectories(volume.getPath("/site/sub")).getParent();
      Files.writeString(site.resolve("page.txt"), "page");
      Files.writeString(site.resolve("sub/a (1) \u00e9+.txt"), "odd");
      Files.writeString(site.resolve("sub/index.html"), "index");
      Files.writeString(volume.getPath("/secret"), "secret");

      // MANUAL

      Server server = new Server(new java.net.InetSocketAddress("127.0.0.1", 0));
      server.setHandler(new ContextHandler(handler, "/"));
      server.start();
      for (String path : List.of("page.txt", "sub/a%20(1)%20%C3%A9+.txt", "sub/", "secret")) {
        HttpResponse<String> response =
            http.send(
                HttpRequest.newBuilder(server.getURI().resolve(path)).build(),
                HttpResponse.BodyHandlers.ofString());
        System.out.println(
            "got " + (response.statusCode() == 200 ? response.body() : response.statusCode()));
      }
      server.stop();
    }
  }
}
