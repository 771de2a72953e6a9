package dev.trivet.cli.swarm;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Struct;
import com.google.protobuf.util.JsonFormat;
import dev.trivet.cli.options.LoginOptions;
import dev.trivet.cli.options.Seconds;
import dev.trivet.cli.output.Output;
import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.Account;
import dev.trivet.installer.deployment.ClientConfiguration;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that all swarm commands share. */
final class SwarmOptions {
  @Option(
      names = "--docker-host",
      paramLabel = "URL",
      description =
          "The Docker daemon of a manager, as unix:///PATH or ssh://[USER@]HOST[:PORT] (default:"
              + " DOCKER_HOST, or unix:///var/run/docker.sock).")
  private String dockerHost = "";

  @Option(
      names = "--daemon",
      paramLabel = "SERVER=URL",
      split = ",",
      description =
          "The Docker daemon of another server, by its address or host name (default: ssh://ADDRESS). It is"
              + " needed only to add that server, to copy the image to it, and to uninstall.")
  private Map<String, String> daemons = new LinkedHashMap<>();

  @Option(
      names = "--ssh-user",
      paramLabel = "USER",
      description = "The user for ssh to other servers (default: that of ssh).")
  private String sshUser = "";

  @Option(
      names = "--client-dir",
      paramLabel = "DIR",
      description = "The directory of the client configuration (default: ~/.config/trivet).")
  private @Nullable Path clientDirectory;

  @Option(
      names = "--wait-timeout",
      paramLabel = "SECONDS",
      converter = Seconds.Whole.class,
      defaultValue = "600",
      description =
          "How long to wait for a step that makes no progress (default: ${DEFAULT-VALUE}).")
  private long waitSeconds;

  /** Progress goes to standard error. */
  SwarmSession open(Output output, LoginOptions login, boolean isDryRun) {
    if (waitSeconds < 1 || waitSeconds > Duration.ofDays(30).toSeconds()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--wait-timeout is " + waitSeconds + " s; it must be from 1 s to 30 days");
    }
    Map<String, DaemonAddress> addresses = new HashMap<>();
    daemons.forEach((server, url) -> addresses.put(server.strip(), DaemonAddress.parse(url)));
    AtomicReference<Account> given = new AtomicReference<>();
    login.whenGiven((user, password) -> given.set(new Account(user, password)));
    DaemonAddress manager =
        DaemonAddress.parse(
            dockerHost.isBlank()
                ? variable("DOCKER_HOST", "unix:///var/run/docker.sock")
                : dockerHost);
    Path directory =
        Objects.requireNonNullElseGet(clientDirectory, ClientConfiguration::defaultDirectory);
    return new SwarmSession(
        new SwarmSession.Options(manager, addresses, sshUser.strip(), given.get(), directory),
        new Steps(output::hint, Duration.ofSeconds(waitSeconds), isDryRun));
  }

  private static String variable(String name, String fallback) {
    String value = System.getenv(name);
    return value == null || value.isBlank() ? fallback : value;
  }

  /** Splits at commas and white space, and drops repetitions. */
  static List<String> words(List<String> given) {
    return given.stream()
        .flatMap(text -> Stream.of(text.split("[,\\s]+", -1)))
        .filter(word -> !word.isEmpty())
        .distinct()
        .toList();
  }

  /** For {@code -o json} and {@code yaml}. */
  static Struct message(Json json) {
    try {
      Struct.Builder message = Struct.newBuilder();
      JsonFormat.parser().merge(json.toString(), message);
      return message.build();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("every JSON object is a Struct", e);
    }
  }
}
