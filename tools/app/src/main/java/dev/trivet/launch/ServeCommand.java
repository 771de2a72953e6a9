package dev.trivet.launch;

import com.google.common.base.CharMatcher;
import com.google.protobuf.Struct;
import com.google.protobuf.util.Structs;
import com.google.protobuf.util.Values;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.api.edge.RequestLimits;
import dev.trivet.api.port.http.CrossOrigin;
import dev.trivet.api.s3.S3Options;
import dev.trivet.cli.options.Quantities;
import dev.trivet.cli.output.Errors;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.settings.Settings;
import dev.trivet.cli.settings.Settings.Setting;
import dev.trivet.client.ByteSize;
import dev.trivet.client.internal.input.SecretText;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.logs.LogOptions;
import dev.trivet.node.DiskFailure;
import dev.trivet.node.Node;
import dev.trivet.node.NodeOptions;
import dev.trivet.node.SpaceLimits;
import dev.trivet.node.bootstrap.InitialMember;
import dev.trivet.peer.ClusterSecret;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Stack;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import picocli.CommandLine.Command;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Runs a node until it is stopped or hits a fatal error. */
@Command(
    name = "serve",
    description = "Run a node.",
    preprocessor = ServeCommand.OptionsFileText.class,
    footer = {
      "",
      "Without options, runs a single node for local use. A node with an empty data"
          + " directory bootstraps a cluster once all nodes in --initial-cluster are up. If"
          + " they already form a cluster, it waits for 'trivet cluster add NAME'.",
      "Example: trivet serve --name local --data-dir /var/tmp/trivet"
    })
final class ServeCommand implements Callable<Integer> {
  /**
   * Below the 30 s after which the stack file and the systemd unit kill a node. Tests change it.
   */
  private static final long STOP_MILLIS = Long.getLong("trivet.stop-millis", 25_000);

  /** picocli reads an {@code @FILE} as UTF-8, but leaves its byte order mark on the first word. */
  static final class OptionsFileText implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> words, CommandSpec command, ArgSpec argument, Map<String, Object> info) {
      if (words.stream().anyMatch(word -> word.startsWith("\uFFFD"))) {
        throw new ParameterException(command.commandLine(), "the options are not UTF-8 text");
      }
      words.removeIf("\uFEFF"::equals);
      words.replaceAll(CharMatcher.is('\uFEFF')::trimLeadingFrom);
      return false;
    }
  }

  @Option(
      names = "--name",
      defaultValue = "default",
      paramLabel = "NAME",
      description = "The node's name, unique in the cluster (default: default).")
  private String name = "";

  @Option(
      names = {"--data", "--data-dir"},
      paramLabel = "DIR",
      description = "The node's data directory (default: NAME.trivet).")
  private @Nullable Path data;

  @Option(
      names = "--raft",
      paramLabel = "HOST:PORT",
      description = "Address at which other nodes reach the Raft port (default: 127.0.0.1:2380).")
  private @Nullable String raft;

  @Option(
      names = "--peer",
      paramLabel = "HOST:PORT",
      description = "Address at which other nodes reach the peer port (default: 127.0.0.1:2381).")
  private @Nullable String peer;

  @Option(
      names = "--client",
      defaultValue = "127.0.0.1:2379",
      paramLabel = "HOST:PORT",
      description = "Address at which clients reach the node (default: 127.0.0.1:2379).")
  private String client = "";

  @Option(
      names = {"--initial", "--initial-cluster"},
      paramLabel = "MEMBERS",
      description =
          "The initial members, or members of the cluster to join, as NAME=RAFT/PEER/CLIENT,... Used only while the"
              + " data directory is empty.")
  private String initial = "";

  @Option(
      names = "--bind",
      paramLabel = "HOST",
      description = "Address to listen on for all ports (default: the host of each address).")
  private String bind = "";

  @Option(
      names = "--secret",
      paramLabel = "FILE",
      description =
          "File with the cluster secret, the same on all nodes. The Raft and peer ports"
              + " reject callers without it.")
  private @Nullable Path secret;

  @Option(
      names = "--root-password-file",
      paramLabel = "FILE",
      description =
          "Serve no client until authentication is on. If it is off when the node starts, give root"
              + " the password in this file, the same on all nodes, and turn it on.")
  private @Nullable Path rootPasswordFile;

  @Option(
      names = "--insecure",
      defaultValue = "false",
      description = "Listen beyond loopback even without --secret, --root-password-file and TLS.")
  private boolean isInsecure;

  @Option(
      names = "--max-request-bytes",
      paramLabel = "BYTES",
      defaultValue = "1536k",
      description = "Maximum size of an etcd API request, up to 3m (default: ${DEFAULT-VALUE}).")
  private String maxRequestBytes = "";

  @Option(
      names = "--max-key-bytes",
      paramLabel = "BYTES",
      defaultValue = "1536k",
      description = "Maximum key size in a put, up to 3m (default: ${DEFAULT-VALUE}).")
  private String maxKeyBytes = "";

  @Option(
      names = "--max-txn-ops",
      paramLabel = "COUNT",
      defaultValue = "128",
      description = "Maximum number of operations in a transaction (default: ${DEFAULT-VALUE}).")
  private int maxOperations;

  @Option(
      names = "--quota",
      paramLabel = "BYTES",
      defaultValue = "0",
      description =
          "Store size above which key writes are rejected; 0 means no quota (default: ${DEFAULT-VALUE}).")
  private String quota = "";

  @Option(
      names = "--disk-reserve",
      paramLabel = "BYTES",
      defaultValue = "256m",
      description =
          "Free disk space below which writes are rejected: a size, or a share of the disk such as"
              + " 20%% (default: ${DEFAULT-VALUE}).")
  private String reserve = "";

  @Option(
      names = "--cors",
      paramLabel = "ORIGIN,...",
      description = "Origins of web pages that may use the HTTP API, or * (default: none).")
  private String cors = "";

  @Option(
      names = "--s3",
      paramLabel = "HOST:PORT",
      description = "Serve the S3 API at this address, with TLS if --cert is set (default: off).")
  private String s3 = "";

  @Option(
      names = "--s3-domain",
      paramLabel = "DOMAIN,...",
      description = "Also accept S3 requests in virtual-host style, for hosts BUCKET.DOMAIN.")
  private String s3Domains = "";

  @Option(
      names = "--access-key-secret",
      paramLabel = "FILE",
      description =
          "A file from which the secret keys of S3 access keys are derived, the same on all nodes"
              + " (default: the file of --secret).")
  private @Nullable Path accessKeySecret;

  @Mixin private final CompactionOptions compaction = new CompactionOptions();
  @Mixin private final TlsOptions tls = new TlsOptions();

  @Option(
      names = "--auth-token",
      paramLabel = "KIND[,OPTION=...]",
      defaultValue = "simple",
      description =
          "Token type, the same on all nodes: simple, or"
              + " jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m (default:"
              + " ${DEFAULT-VALUE}).")
  private String authToken = "";

  @Option(
      names = "--metrics-name-limit",
      paramLabel = "COUNT",
      description =
          "How many volumes and how many buckets /metrics shows by name, up to 1000. That page needs no login"
              + " (default: 100, or 0 while authentication is on).")
  private @Nullable Integer metricNameLimit;

  @Option(
      names = "--log-format",
      paramLabel = "FORMAT",
      defaultValue = "text",
      description = "Log format: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
  private LogOptions.Format logFormat = LogOptions.Format.text;

  @Option(
      names = "--log-level",
      paramLabel = "LEVEL",
      defaultValue = "INFO",
      description = "Log level: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
  private Level logLevel = Level.INFO;

  @Option(names = "--print-config", description = "Print each setting and its source, then exit.")
  private boolean isPrinting;

  @Mixin private final Output output = new Output();

  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    if (isPrinting) {
      var _ = options();
      printSettings();
      return 0;
    }
    new LogOptions(logFormat, logLevel, name).use();
    if (logFormat == LogOptions.Format.text) {
      return serve(options());
    }
    try {
      return serve(options());
    } catch (IOException | RuntimeException e) {
      return logged(e);
    }
  }

  /** Logs the failure as an event for log consumers. Users get it from {@link Errors}. */
  private static int logged(Exception failure) {
    Logger log = LoggerFactory.getLogger(ServeCommand.class);
    TrivetException error = Errors.errorOf(failure);
    String text = error.getMessage() + "; next: " + Errors.nextStepOf(failure);
    if (error.code() == ErrorCode.INTERNAL) {
      log.error("the node ends: {}", text, failure);
    } else {
      log.error("the node ends: {}", text);
    }
    return error.code().exitCode();
  }

  private void requireProtections(NodeOptions options) {
    List<Protections.Protection> missing = Protections.missing(options, rootPasswordFile != null);
    if (missing.isEmpty()) {
      return;
    }
    if (!isInsecure) {
      throw Protections.failure(options, missing);
    }
    LoggerFactory.getLogger(ServeCommand.class)
        .warn(
            "this node listens beyond loopback with --insecure, and its options lack {}",
            Protections.describe(missing));
  }

  private int serve(NodeOptions options) throws IOException {
    requireProtections(options);
    NodeExit exit = NodeExit.install(Duration.ofMillis(STOP_MILLIS), logFormat);
    Thread serving = Thread.currentThread();
    CompletableFuture<Boolean> orderly = new CompletableFuture<>();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(serving, orderly), "stop"));
    // The compiler would take a third of the CPU time of the start.
    CompilerPriority.lower();
    try (Node node = start(options, exit)) {
      if (logFormat == LogOptions.Format.text) {
        Banner.print(node, options, System.err);
      }
      try {
        return exit.await();
      } catch (InterruptedException e) {
        node.awaitLastWrites(Duration.ofMillis(STOP_MILLIS * 4 / 5));
        throw e;
      }
    } catch (InterruptedException _) {
      // A requested stop. The node is closed by now.
      orderly.complete(true);
      return 0;
    } catch (ExecutionException e) {
      throw new IllegalStateException("the node's exit future never completes exceptionally", e);
    } finally {
      orderly.complete(false);
    }
  }

  private Node start(NodeOptions options, NodeExit exit) throws IOException, InterruptedException {
    try {
      return Node.start(options, rootPassword(), exit::fail);
    } catch (RuntimeException e) {
      throw DiskFailure.named(e);
    }
  }

  /** Reads the file as a client reads its --password-file, so that one file serves both. */
  private @Nullable String rootPassword() {
    if (rootPasswordFile == null) {
      return null;
    }
    String password;
    try {
      password = SecretText.decode(TextInput.bytesOf(rootPasswordFile)).replaceFirst("\\R\\z", "");
    } catch (IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot read --root-password-file " + rootPasswordFile + ": " + e, e);
    }
    if (SecretText.trim(password).isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--root-password-file " + rootPasswordFile + " is empty");
    }
    return password;
  }

  private void printSettings() {
    if (command.defaultValueProvider() instanceof Settings settings) {
      List<Setting> all = settings.of(command.commandLine().getParseResult());
      output.show(
          () -> message(all),
          () -> all.stream().map(Setting::value).toList(),
          () ->
              all.forEach(setting ->
                  output.line(
                      "%s = %s  # %s"
                          .formatted(setting.name(), setting.value(), setting.origin()))));
    }
  }

  private static Struct message(List<Setting> settings) {
    Struct.Builder message = Struct.newBuilder();
    for (Setting setting : settings) {
      Struct fields =
          Structs.of("value", Values.of(setting.value()), "origin", Values.of(setting.origin()));
      message.putFields(setting.name(), Values.of(fields));
    }
    return message.build();
  }

  /**
   * The shutdown hook, which keeps the process alive until the node is closed. It cannot join the
   * serving thread: that thread calls exit, which blocks while this shutdown is in progress.
   *
   * @param orderly completed when the node is closed: true if the stop was requested
   */
  private static void stop(Thread serving, Future<Boolean> orderly) {
    serving.interrupt();
    try {
      if (orderly.get(STOP_MILLIS, TimeUnit.MILLISECONDS)) {
        // Not a failure, even though a signal caused the exit.
        Runtime.getRuntime().halt(0);
      }
    } catch (TimeoutException | ExecutionException _) {
      LoggerFactory.getLogger(ServeCommand.class)
          .warn(
              "the node has not closed within {} ms, and exits now; acknowledged writes are on disk."
                  + " It was waiting at {}",
              STOP_MILLIS,
              List.of(serving.getStackTrace()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Applies the defaults that depend on other options, where --print-config also sees them. */
  private NodeOptions options() {
    ClusterSecret clusterSecret = secret == null ? ClusterSecret.NONE : ClusterSecret.read(secret);
    // A node with addresses of its own may have lost its disk, and must never start a new cluster.
    boolean isStandalone = initial.isEmpty() && raft == null && peer == null;
    raft = Objects.requireNonNullElse(raft, "127.0.0.1:2380");
    peer = Objects.requireNonNullElse(peer, "127.0.0.1:2381");
    data = Objects.requireNonNullElse(data, Path.of(name + ".trivet"));
    if (isStandalone) {
      initial = "%s=%s/%s/%s".formatted(name, raft, peer, client);
    }
    try {
      return new NodeOptions(
          name,
          data,
          new InitialMember.Addresses(raft, peer, client),
          bind,
          clusterSecret,
          initial.isEmpty() ? List.of() : InitialMember.parseAll(initial),
          new RequestLimits(
              Math.toIntExact(ByteSize.parse(maxRequestBytes)),
              Math.toIntExact(ByteSize.parse(maxKeyBytes)),
              maxOperations),
          new SpaceLimits(
              Quantities.size("--quota", quota, System.err::println),
              DiskReserve.bytes(reserve, data, System.err::println)),
          tls.read(),
          TokenKind.parse(authToken),
          metricNameLimit,
          CrossOrigin.parse(cors),
          s3Options(),
          accessKeySecret == null ? clusterSecret : ClusterSecret.read(accessKeySecret),
          compaction.read());
    } catch (IllegalArgumentException | ArithmeticException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(String.valueOf(e.getMessage()), e);
    }
  }

  private @Nullable S3Options s3Options() {
    List<String> domains = s3Domains.isEmpty() ? List.of() : List.of(s3Domains.split(",", -1));
    if (s3.isEmpty() && !domains.isEmpty()) {
      throw new IllegalArgumentException("--s3-domain needs --s3");
    }
    return s3.isEmpty() ? null : new S3Options(s3, domains);
  }
}
