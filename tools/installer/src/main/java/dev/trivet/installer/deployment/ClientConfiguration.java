package dev.trivet.installer.deployment;

import dev.trivet.client.internal.input.TextInput;
import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The files with which the operator's commands and S3 clients reach the cluster. */
public final class ClientConfiguration {
  private static final String HEADER =
      "# Written by 'trivet swarm'. Remove this line to keep it from replacing this file.\n";

  private static final String LOGIN_HEADER = HEADER.replace("trivet swarm", "trivet login");

  private final Path directory;

  public ClientConfiguration(Path directory) {
    this.directory = directory.toAbsolutePath();
  }

  /**
   * Writes the settings file and what it refers to. A settings file that the operator wrote stays,
   * and everything goes into the subdirectory {@code swarm} instead.
   *
   * @param ca empty without TLS
   * @return the settings file
   */
  public Path write(List<String> hosts, String ca, @Nullable Account login) {
    Path home = isForeign(HEADER) ? directory.resolve("swarm") : directory;
    return write(home, HEADER, Deployment.endpointsOf(hosts), ca, login);
  }

  /** The same for {@code trivet login}, after {@link #requireOwnLogin}. */
  public Path writeLogin(String endpoints, String ca, Account login) {
    return write(directory, LOGIN_HEADER, endpoints, ca, login);
  }

  /** Throws INVALID_ARGUMENT if there are settings that {@code trivet login} did not write. */
  public void requireOwnLogin() {
    if (isForeign(LOGIN_HEADER)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "%s exists, and 'trivet login' did not write it; remove it, or give another directory with --client-dir"
              .formatted(directory.resolve("trivet.properties")));
    }
  }

  /** Whether {@code trivet swarm} has written this settings file, and still replaces it. */
  public static boolean isOfSwarm(Path settings) {
    return readIfExists(settings).startsWith(HEADER);
  }

  /** Where commands look for their settings first. */
  public static Path defaultDirectory() {
    String home = System.getenv().getOrDefault("HOME", "");
    String own = System.getenv().getOrDefault("XDG_CONFIG_HOME", "");
    return Path.of(own.isBlank() ? (home.isBlank() ? "/root" : home) + "/.config" : own, "trivet");
  }

  /**
   * Records of which swarm secrets this directory has the content, in place of the others with this
   * prefix. The installed command logs in again when the swarm has one that is not recorded.
   */
  public void noteFetched(String prefix, Collection<String> secrets) {
    Path marks = directory.resolve("fetched");
    secrets.stream()
        .filter(name -> name.startsWith(prefix))
        .forEach(name -> writePrivate(marks.resolve(name), ""));
    try (Stream<Path> files = Files.list(Files.createDirectories(marks))) {
      for (Path file : files.toList()) {
        String name = String.valueOf(file.getFileName());
        if (name.startsWith(prefix) && !secrets.contains(name)) {
          Files.deleteIfExists(file);
        }
      }
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot clean up " + marks + ": " + e, e);
    }
  }

  private static Path write(
      Path home, String header, String endpoints, String ca, @Nullable Account login) {
    StringBuilder settings = new StringBuilder(header).append("endpoints = " + endpoints + "\n");
    if (!ca.isEmpty()) {
      settings.append("cacert = " + escape(writePrivate(home.resolve("ca.pem"), ca)) + "\n");
    }
    if (login != null) {
      settings.append("user = " + escape(login.user()) + "\n");
      settings.append(
          "password-file = "
              + escape(writePrivate(home.resolve("password"), login.password() + "\n"))
              + "\n");
    }
    return writePrivate(home.resolve("trivet.properties"), settings.toString());
  }

  /**
   * Changes the endpoints in a settings file that this class wrote for a cluster with this host.
   */
  public void replaceEndpoints(String knownHost, List<String> hosts) {
    Pattern line = Pattern.compile("(?m)^endpoints = (.*,)?" + Pattern.quote(knownHost) + ":.*$");
    for (Path file :
        List.of(
            directory.resolve("trivet.properties"), directory.resolve("swarm/trivet.properties"))) {
      String text = readIfExists(file);
      if (text.startsWith(HEADER)) {
        writePrivate(
            file, line.matcher(text).replaceFirst("endpoints = " + Deployment.endpointsOf(hosts)));
      }
    }
  }

  /**
   * Writes the variables of the AWS tools next to the settings file, in the form of a shell script.
   */
  public static Path writeS3(Path settings, String host, int port, String id, String secretKey) {
    Map<String, String> variables =
        s3Variables(
            "https://" + host + ":" + port, settings.resolveSibling("ca.pem"), id, secretKey);
    return writePrivate(settings.resolveSibling("s3.env"), exports(variables));
  }

  /**
   * The environment of an S3 client; what is null is left out. The CA is not in {@code
   * AWS_CA_BUNDLE}, with which many Go programs fail, so each family of clients gets its own
   * variable.
   */
  public static Map<String, String> s3Variables(
      @Nullable String endpoint, @Nullable Path authority, String id, String secretKey) {
    Map<String, String> variables = new LinkedHashMap<>();
    variables.put("AWS_ACCESS_KEY_ID", id);
    variables.put("AWS_SECRET_ACCESS_KEY", secretKey);
    if (endpoint != null) {
      variables.put("AWS_ENDPOINT_URL", endpoint);
      variables.put("AWS_REGION", "us-east-1");
    }
    if (authority != null) {
      for (String name : List.of("SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "NODE_EXTRA_CA_CERTS")) {
        variables.put(name, authority.toAbsolutePath().toString());
      }
    }
    return variables;
  }

  /** Writes the certificate for browsers and system trust stores next to the settings file. */
  public static Path writeBrowserCa(Path settings, String certificate) {
    return writePrivate(settings.resolveSibling("browser-ca.pem"), certificate);
  }

  /** A shell script that sets these variables. */
  public static String exports(Map<String, String> variables) {
    return variables.entrySet().stream()
        .map(variable ->
            "export %s='%s'\n"
                .formatted(variable.getKey(), variable.getValue().replace("'", "'\\''")))
        .collect(Collectors.joining());
  }

  private boolean isForeign(String header) {
    String text = readIfExists(directory.resolve("trivet.properties"));
    return !text.isEmpty() && !text.startsWith(header);
  }

  private static String readIfExists(Path file) {
    try {
      return Files.exists(file) ? TextInput.read(file) : "";
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot read " + file + ": " + e, e);
    }
  }

  private static String escape(Object value) {
    return value.toString().replace("\\", "\\\\").replace("\n", "\\n");
  }

  /** Replaces the file atomically. Only its owner can read it. */
  public static Path writePrivate(Path file, String content) {
    try {
      Path parent = Files.createDirectories(Objects.requireNonNull(file.getParent()));
      Path temporary =
          Files.writeString(
              Files.createTempFile(parent, ".trivet", ".tmp"),
              content,
              StandardOpenOption.WRITE,
              StandardOpenOption.SYNC);
      return Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot write " + file + ": " + e, e);
    }
  }
}
