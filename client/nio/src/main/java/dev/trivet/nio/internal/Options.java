package dev.trivet.nio.internal;

import static com.google.common.base.Preconditions.checkArgument;

import dev.trivet.client.Durations;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.nio.internal.vfs.VolumeSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The options of a file system. Those for the connection have the names of the CLI's flags. */
final class Options {
  private static final List<String> OF_VOLUME =
      List.of("timeout", "wait", "uid", "gid", "umask", "holder", "reopen");
  private static final List<String> OF_CONNECTION =
      List.of("endpoints", "user", "password", "password-file", "cacert", "cert", "key");
  private static final Duration LONGEST = Duration.ofDays(36_500);

  private final Map<String, ?> values;

  Options(Map<String, ?> values, boolean connects) {
    this.values = values;
    List<String> known = new ArrayList<>(OF_VOLUME);
    if (connects) {
      known.addAll(OF_CONNECTION);
    }
    for (String name : values.keySet()) {
      checkArgument(known.contains(name), "unknown option '%s'; the options are %s", name, known);
    }
  }

  VolumeSettings settings() {
    Duration timeout = duration("timeout", Duration.ofMinutes(1));
    checkArgument(timeout.toMillis() > 0, "the timeout must be at least 1 ms");
    String holder = text("holder");
    return new VolumeSettings(
        holder == null ? defaultHolder() : holder,
        timeout,
        duration("wait", Duration.ofSeconds(20)),
        id("uid"),
        id("gid"),
        umask(),
        reopens());
  }

  /** Containers set this variable. Asking the JDK for the host's name would wait for DNS. */
  private static String defaultHolder() {
    String host = System.getenv("HOSTNAME");
    return "Java process " + ProcessHandle.current().pid() + (host == null ? "" : " on " + host);
  }

  TrivetClient connect(String authority) {
    try {
      TrivetClient.Builder client =
          TrivetClient.builder(List.of(Objects.requireNonNullElse(text("endpoints"), authority)));
      if (has("password-file")) {
        checkArgument(!has("password"), "give either 'password' or 'password-file'");
        client.userWithPasswordFile(required("user"), Path.of(required("password-file")));
      } else if (has("user") || has("password")) {
        client.user(required("user"), required("password"));
      }
      if (has("cacert")) {
        client.trust(Path.of(required("cacert")));
      }
      if (has("cert") || has("key")) {
        client.certificate(Path.of(required("cert")), Path.of(required("key")));
      }
      return client.reloadCertificates().connect();
    } catch (TrivetException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  private boolean has(String name) {
    return values.get(name) != null;
  }

  private @Nullable String text(String name) {
    return switch (values.get(name)) {
      case null -> null;
      case char[] secret -> new String(secret);
      case Collection<?> list ->
          list.stream().map(String::valueOf).collect(Collectors.joining(","));
      case Object other -> other.toString();
    };
  }

  private String required(String name) {
    String text = text(name);
    if (text == null) {
      throw new IllegalArgumentException("the option '" + name + "' is missing");
    }
    return text;
  }

  private Duration duration(String name, Duration preset) {
    if (!has(name)) {
      return preset;
    }
    try {
      Duration value =
          values.get(name) instanceof Duration given ? given : Durations.parse(required(name));
      checkArgument(!value.isNegative(), "the option '%s' is negative: %s", name, value);
      return value.compareTo(LONGEST) > 0 ? LONGEST : value;
    } catch (TrivetException e) {
      throw new IllegalArgumentException("the option '" + name + "': " + e.getMessage(), e);
    }
  }

  private @Nullable Integer id(String name) {
    String text = text(name);
    Integer id = text == null ? null : Principals.parse(text.strip());
    checkArgument(
        text == null || id != null, "the %s must be from 0 to 4294967294, got '%s'", name, text);
    return id;
  }

  private boolean reopens() {
    String text = Objects.requireNonNullElse(text("reopen"), "true").strip();
    checkArgument(
        text.matches("(?i)true|false"),
        "the option 'reopen' must be true or false, got '%s'",
        text);
    return Boolean.parseBoolean(text);
  }

  private int umask() {
    String octal =
        values.get("umask") instanceof Integer number
            ? Integer.toOctalString(number)
            : Objects.requireNonNullElse(text("umask"), "022").strip();
    checkArgument(
        octal.matches("0?[0-7]{1,3}"), "the umask must be octal, such as 022, got '%s'", octal);
    return Integer.parseInt(octal, 8);
  }
}
