package dev.trivet.cli.options;

import dev.trivet.cli.settings.Settings;
import dev.trivet.client.Endpoints;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.input.SecretText;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthenticateRequest;
import io.grpc.StatusRuntimeException;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options that locate the cluster and authenticate to it. */
public final class Connection {
  @Option(
      names = "--endpoints",
      split = ",",
      paramLabel = "ADDRESSES",
      hideParamSyntax = true,
      defaultValue = "127.0.0.1:2379",
      description = "The nodes, as HOST:PORT with commas (default: ${DEFAULT-VALUE}).")
  private List<String> endpoints = List.of();

  @Option(
      names = "--timeout",
      paramLabel = "SECONDS",
      converter = Seconds.Fractional.class,
      defaultValue = "5",
      description = "Timeout of a request, including retries (default: ${DEFAULT-VALUE}).")
  private double timeoutSeconds;

  @Mixin private final LoginOptions login = new LoginOptions();
  @Mixin private final TlsOptions tls = new TlsOptions();

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  private @Nullable TrivetClient own;

  /** The command's client, which is closed when the command ends. Throws as {@link #connect()}. */
  public synchronized TrivetClient client() {
    if (own == null) {
      own = connect();
    }
    return own;
  }

  /** Closes the command's client, if it has one. */
  public synchronized void disconnect() {
    try (TrivetClient _ = own) {
      own = null;
    }
  }

  /** Whether a flag, a variable or the settings file names the endpoints. */
  public boolean hasEndpoints() {
    CommandLine line = command.commandLine();
    return line.getParseResult().hasMatchedOption("--endpoints")
        || (line.getDefaultValueProvider() instanceof Settings settings
            && settings.defaultValue(command.findOption("--endpoints")) != null);
  }

  public LoginOptions login() {
    return login;
  }

  /** Each as HOST:PORT. */
  public List<String> endpoints() {
    return Endpoints.parse(endpoints).addresses();
  }

  /**
   * Connects with these options. The caller closes the client.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT for options that do not go together,
   *     or a bad file
   */
  public TrivetClient connect() {
    return connect(endpoints);
  }

  /** Connects to only one of the endpoints. */
  public TrivetClient connect(String endpoint) {
    return connect(List.of(Endpoints.parse(endpoints).scheme() + endpoint));
  }

  private TrivetClient connect(List<String> chosen) {
    TrivetClient.Builder client = encrypted(chosen);
    login.apply(client);
    return client.connect();
  }

  private TrivetClient.Builder encrypted(List<String> chosen) {
    TrivetClient.Builder client =
        TrivetClient.builder(chosen)
            .deadline(Duration.ofMillis(Math.round(timeoutSeconds * 1_000)));
    tls.apply(client);
    return client;
  }

  /** The file with the trusted CAs; null if it is the system's, or without TLS. */
  public @Nullable Path authority() {
    return tls.authority();
  }

  /** The TLS settings, for HTTP requests that need no login; null without TLS. */
  public @Nullable SSLContext tlsContext() {
    return sslContext() instanceof JdkSslContext jdk ? jdk.context() : null;
  }

  /** The TLS settings, for HTTP/2 connections outside the library; null without TLS. */
  public @Nullable SslContext sslContext() {
    return encrypted(endpoints).tls();
  }

  /**
   * A new token for connections outside the library; empty without a login.
   *
   * @throws dev.trivet.errors.TrivetException as {@link #connect} and the request for a token do
   */
  public String newToken() {
    TrivetClient.Builder client = encrypted(endpoints);
    AtomicReference<String> token = new AtomicReference<>("");
    login.whenGiven((name, password) -> {
      try (TrivetClient asking = client.connect()) {
        token.set(token(asking, name, password));
      }
    });
    return token.get();
  }

  /** Empty if authentication is off. Retries with the trimmed password, as the library does. */
  private static String token(TrivetClient client, String name, String password) {
    try {
      return AuthGrpc.newBlockingStub(client.channel())
          .authenticate(
              AuthenticateRequest.newBuilder().setName(name).setPassword(password).build())
          .getToken();
    } catch (StatusRuntimeException e) {
      TrivetException failure = StatusMapper.of(e, false);
      if (failure.code() == ErrorCode.AUTH_NOT_ENABLED) {
        return "";
      }
      String trimmed = SecretText.trim(password);
      if (failure.code() == ErrorCode.AUTH_FAILED && !trimmed.equals(password)) {
        return token(client, name, trimmed);
      }
      throw failure;
    }
  }
}
