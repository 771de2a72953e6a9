package dev.trivet.bench.apps;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.Resources;
import dev.trivet.bench.Programs;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** WordPress with its code, plugins and uploads on the file system, and one MariaDB. */
final class WordPress implements Application {
  private static final Path PACKAGE = Path.of("/usr/share/wordpress");
  private static final String PLUGIN = "wp-content/plugins/akismet";

  /** Debian's configuration, and the files that only a browser would load. */
  private static final Pattern UNUSED =
      Pattern.compile(
          "\\.htaccess|wp-config\\.php|wp-admin/(css|js|images)|wp-includes/images"
              + "|wp-includes/js/(?!wp-emoji-loader).*"
              + "|wp-includes/.*-rtl(\\.min)?\\.css|wp-includes/blocks/.*/editor(\\.min)?\\.css");

  /** install.php creates these posts. */
  private static final int FIRST_POST = 101;

  private static final int POSTS = 30;
  private static final Pattern NONCE = Pattern.compile("name=\"_wpnonce\" value=\"(\\w+)\"");
  private static final Pattern UPLOAD = Pattern.compile("\"url\":\"[^\"]*(wp-content/[^\"]+)\"");

  /** A logged-in browser, and the tokens that WordPress has put into its two forms. */
  private record Login(Browser browser, String uploadNonce, String pluginNonce) {}

  private final Login login;
  private final List<Browser> readers;
  private final List<Browser> authors;
  private final byte[] photo;
  private final Map<String, byte[]> plugin;
  private final AtomicLong serial = new AtomicLong();

  private WordPress(Replicas replicas, Login login, int clients) throws IOException {
    this.login = login;
    this.readers = IntStream.range(0, clients).mapToObj(i -> new Browser(replicas, i)).toList();
    this.authors = IntStream.range(0, clients).mapToObj(login.browser()::copy).toList();
    this.photo = Files.readAllBytes(replicas.scratch().resolve("photo.jpg"));
    this.plugin = readTree(PACKAGE.resolve(PLUGIN));
  }

  static WordPress install(Replicas replicas, Path database, Servers servers, int clients)
      throws IOException, InterruptedException {
    startMariaDb(database, replicas.scratch(), servers);
    Path root = replicas.root(0);
    FileTrees.copy(PACKAGE, root, UNUSED);
    Files.createDirectories(root.resolve("wp-content/mu-plugins"));
    for (String script :
        List.of("wp-config.php", "install.php", "wp-content/mu-plugins/offline.php")) {
      String name = Path.of(script).getFileName().toString();
      FileTrees.write(
          root.resolve(script),
          Resources.toByteArray(Resources.getResource(WordPress.class, name)));
    }
    replicas.startPhp(servers, "wp-content");
    String password = UUID.randomUUID().toString();
    Browser browser = new Browser(replicas, 0);
    browser.post("/install.php", Map.of("password", password)).require("WordPress is installed");
    browser.post("/wp-login.php", Map.of("log", "admin", "pwd", password)).requireRedirect();
    Login login =
        new Login(
            browser,
            nonce(browser.get("/wp-admin/media-new.php")),
            nonce(browser.get("/wp-admin/plugin-install.php?tab=upload")));
    compileScripts(replicas, browser);
    return new WordPress(replicas, login, clients);
  }

  private static void startMariaDb(Path data, Path scratch, Servers servers)
      throws IOException, InterruptedException {
    // The system tables take hundreds of syncs, so they are created on the local disk.
    Path initial = scratch.resolve("database");
    String logSize = "--innodb-log-file-size=16M";
    Programs.run(
        "mariadb-install-db",
        "--no-defaults",
        "--force", // It does not resolve the host's name then.
        "--skip-test-db",
        "--auth-root-authentication-method=normal",
        "--innodb-flush-log-at-trx-commit=0",
        logSize,
        "--datadir=" + initial);
    Files.createDirectory(initial.resolve("wordpress"));
    FileTrees.copy(initial, data, Pattern.compile("sys")); // Only views, for administrators.
    Path socket = scratch.resolve("mariadb");
    servers.start(
        socket,
        "/usr/sbin/mariadbd",
        "--no-defaults",
        "--skip-networking",
        "--user=root",
        logSize,
        "--datadir=" + data,
        "--socket=" + socket);
  }

  private static String nonce(Response form) throws IOException {
    Matcher nonce = NONCE.matcher(form.requirePage("name=\"_wpnonce\"").body());
    if (!nonce.find()) {
      throw new IOException("WordPress's form has no nonce");
    }
    return nonce.group(1);
  }

  private static void compileScripts(Replicas replicas, Browser administrator)
      throws IOException, InterruptedException {
    List<Callable<Response>> requests = new ArrayList<>();
    for (int i = 0; i < AppLoad.REPLICAS; i++) {
      Browser reader = new Browser(replicas, i);
      Browser author = administrator.copy(i);
      requests.add(() -> {
        read(reader, FIRST_POST);
        return author.get("/wp-admin/media-new.php").require("</html>");
      });
    }
    FileTrees.runAll(requests);
  }

  @Override
  public void operate(AppRow row, int client) throws IOException {
    switch (row) {
      case WORDPRESS_PAGE ->
          read(readers.get(client), FIRST_POST + ThreadLocalRandom.current().nextInt(POSTS));
      case WORDPRESS_UPLOAD -> upload(authors.get(client));
      case WORDPRESS_PLUGIN -> updatePlugin(authors.get(client));
      default -> throw new IllegalArgumentException(row + " is not a row of WordPress");
    }
  }

  private static void read(Browser browser, int post) throws IOException {
    browser.get("/?p=" + post).requirePage("This is the text of post " + post + ".");
  }

  /** Uploads a photo, and reads it and its scaled copies through the next replica's mount. */
  private void upload(Browser browser) throws IOException {
    String name = "photo" + serial.incrementAndGet() + ".jpg";
    // Decoders ignore what follows the image.
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    content.writeBytes(photo);
    content.writeBytes(name.getBytes(UTF_8));
    String json =
        browser
            .upload(
                "/wp-admin/async-upload.php?action=upload-attachment&_wpnonce="
                    + login.uploadNonce(),
                "async-upload",
                name,
                content.toByteArray())
            .require("\"success\":true")
            .require(name)
            .require("-150x150.jpg")
            .body();
    Set<String> paths = new TreeSet<>();
    UPLOAD.matcher(json.replace("\\/", "/")).results().forEach(url -> paths.add(url.group(1)));
    if (paths.size() < 2) {
      throw new IOException("the response to an upload names only the files " + paths);
    }
    for (String path : paths) {
      Path file = browser.nextRoot().resolve(path);
      byte[] found = Files.readAllBytes(file);
      if (!(path.endsWith(name) ? Arrays.equals(found, content.toByteArray()) : isJpeg(found))) {
        throw new IOException(file + " is damaged or incomplete, with " + found.length + " bytes");
      }
    }
  }

  /** Whether the bytes have the markers of a JPEG image's start and end. */
  private static boolean isJpeg(byte[] bytes) {
    return bytes.length > 4 && bytes[1] == (byte) 0xd8 && bytes[bytes.length - 1] == (byte) 0xd9;
  }

  /**
   * Uploads a new release of the plugin, which WordPress unpacks and puts in the place of the old
   * directory. Then compares that directory through the next replica's mount.
   */
  private void updatePlugin(Browser browser) throws IOException {
    String release = "release" + serial.incrementAndGet();
    Map<String, byte[]> files = new TreeMap<>(plugin);
    files.put("readme.txt", release.getBytes(UTF_8));
    files.put(release + ".txt", release.getBytes(UTF_8));
    browser
        .upload(
            "/wp-admin/update.php?action=upload-plugin&overwrite=update-plugin&_wpnonce="
                + login.pluginNonce(),
            "pluginzip",
            release + ".zip",
            zip(files))
        .requirePage("Plugin updated successfully");
    Path directory = browser.nextRoot().resolve(PLUGIN);
    Map<String, byte[]> found = readTree(directory);
    Set<String> different = new TreeSet<>(found.keySet());
    different.addAll(files.keySet());
    different.removeIf(name -> Arrays.equals(files.get(name), found.get(name)));
    if (!different.isEmpty()) {
      throw new IOException("%s differs from %s in %s".formatted(directory, release, different));
    }
  }

  private static byte[] zip(Map<String, byte[]> files) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
      for (Map.Entry<String, byte[]> file : files.entrySet()) {
        zip.putNextEntry(new ZipEntry(Path.of(PLUGIN).getFileName() + "/" + file.getKey()));
        zip.write(file.getValue());
      }
    }
    return bytes.toByteArray();
  }

  private static Map<String, byte[]> readTree(Path root) throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        files.put(root.relativize(file).toString(), Files.readAllBytes(file));
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    return files;
  }
}
