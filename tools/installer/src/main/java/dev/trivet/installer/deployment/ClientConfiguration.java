package dev.trivet.installer.deployment;

import dev.trivet.client.internal.input.TextInput;
import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The files with which the operator's commands and S3 clients reach the cluster. */
public final class ClientConfiguration {
  private static final String HEADER =
      "# Written by 'trivet swarm'. Remove this line to keep it from replacing this file.\n";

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
    Path home = isOperators() ? directory.resolve("swarm") : directory;
    StringBuilder settings =
        new StringBuilder(HEADER).append("endpoints = " + Deployment.endpointsOf(hosts) + "\n");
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

  private boolean isOperators() {
    String text = readIfExists(directory.resolve("trivet.properties"));
    return !text.isEmpty() && !text.startsWith(HEADER);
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
      Path temporary = Files.writeString(Files.createTempFile(parent, ".trivet", ".tmp"), content);
      return Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot write " + file + ": " + e, e);
    }
  }
}
