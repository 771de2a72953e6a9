package dev.trivet.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.foreign.ForeignProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An API server and the controllers that make replicas, as processes of their own. No machine runs
 * what they order: pods wait for one.
 */
final class ControlPlane implements AutoCloseable {
  private static final String TOKEN = "administrator-of-a-test";

  /** By default it is five minutes. */
  private static final String COMPACT_EVERY = "5s";

  private final Path folder;
  private final String address;
  private final List<String> endpoints;
  private @Nullable Process server;
  private @Nullable Process controllers;

  /**
   * @param folder has their keys and logs
   * @param address of the API server, host:port
   * @param endpoints where etcd's API is, host:port each
   */
  ControlPlane(Path folder, String address, List<String> endpoints) {
    this.folder = folder;
    this.address = address;
    this.endpoints = List.copyOf(endpoints);
  }

  /** Both processes; they may not serve yet. */
  void start() throws IOException, InterruptedException {
    Files.createDirectories(folder);
    Path key = folder.resolve("accounts.key");
    run(ForeignProgram.OPENSSL, "genrsa", "-out", key.toString(), "2048");
    Files.writeString(folder.resolve("tokens.csv"), TOKEN + ",admin,1,system:masters\n");
    Files.writeString(configuration(), configurationText());
    startServer();
    startControllers();
  }

  private void startControllers() throws IOException {
    controllers =
        start(
            ForeignProgram.KUBE_CONTROLLER_MANAGER,
            List.of(
                "--kubeconfig=" + configuration(),
                "--service-account-private-key-file=" + folder.resolve("accounts.key"),
                "--leader-elect=false",
                "--secure-port=0"));
  }

  private void startServer() throws IOException {
    int colon = address.lastIndexOf(':');
    String host = address.substring(0, colon);
    String key = folder.resolve("accounts.key").toString();
    server =
        start(
            ForeignProgram.KUBE_APISERVER,
            List.of(
                "--etcd-servers=http://" + String.join(",http://", endpoints),
                "--etcd-compaction-interval=" + COMPACT_EVERY,
                "--bind-address=" + host,
                "--advertise-address=" + host,
                "--secure-port=" + address.substring(colon + 1),
                "--cert-dir=" + folder.resolve("certificates"),
                "--token-auth-file=" + folder.resolve("tokens.csv"),
                "--authorization-mode=RBAC",
                "--endpoint-reconciler-type=none",
                "--service-cluster-ip-range=10.96.0.0/16",
                "--service-account-issuer=https://kubernetes.default.svc",
                "--service-account-key-file=" + key,
                "--service-account-signing-key-file=" + key));
  }

  /** SIGKILL of the API server; another one begins with nothing but what is stored. */
  void replaceServer() throws IOException, InterruptedException {
    Process running = server;
    if (running != null) {
      running.destroyForcibly().waitFor();
    }
    startServer();
  }

  /** Both exit when a dependency is slow, and expect to be restarted. */
  private void startAgainWhatEnded() throws IOException {
    if (server != null && !server.isAlive()) {
      startServer();
    }
    if (controllers != null && !controllers.isAlive()) {
      startControllers();
    }
  }

  /**
   * What kubectl prints.
   *
   * @throws IOException with what it said, when it was refused
   */
  String kubectl(String... arguments) throws IOException, InterruptedException {
    startAgainWhatEnded();
    List<String> all = new ArrayList<>(List.of("--kubeconfig=" + configuration()));
    Collections.addAll(all, arguments);
    return run(ForeignProgram.KUBECTL, all.toArray(String[]::new));
  }

  /** Pods as the API server sees them, each "name revision": the one that changed it last. */
  Set<String> pods() throws IOException, InterruptedException {
    String found =
        kubectl(
            "get",
            "pods",
            "--chunk-size=7",
            "--no-headers",
            "--output=custom-columns=N:.metadata.name,R:.metadata.resourceVersion");
    return found
        .lines()
        // Where there is none it says so.
        .filter(line -> line.startsWith("web-"))
        .map(line -> line.strip().replaceAll(" +", " "))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private Path configuration() {
    return folder.resolve("kubeconfig");
  }

  private String configurationText() {
    return """
    apiVersion: v1
    kind: Config
    clusters: [{name: test, cluster: {server: "https://%s", insecure-skip-tls-verify: true}}]
    users: [{name: admin, user: {token: %s}}]
    contexts: [{name: test, context: {cluster: test, user: admin}}]
    current-context: test
    """
        .formatted(address, TOKEN);
  }

  private Process start(ForeignProgram program, List<String> options) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(program.require().toString());
    command.addAll(options);
    Path log = folder.resolve(program.name().toLowerCase(Locale.ROOT) + ".log");
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
        .start();
  }

  private static String run(ForeignProgram program, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(program.require().toString()));
    Collections.addAll(command, arguments);
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String said = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    if (process.waitFor() != 0) {
      throw new IOException(command + ": " + said);
    }
    return said;
  }

  @Override
  public void close() {
    for (Process process : Arrays.asList(controllers, server)) {
      if (process != null) {
        process.destroyForcibly();
      }
    }
  }
}
