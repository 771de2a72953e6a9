package dev.trivet.cli;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.cli.kv.TxnText;
import dev.trivet.client.SmallNode;
import dev.trivet.errors.ErrorCode;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthenticateRequest;
import dev.trivet.proto.etcd.AuthenticateResponse;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseGrantResponse;
import dev.trivet.proto.etcd.LeaseGrpc;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Endpoints, settings, passwords and durations as people type them and editors save them. */
@Timeout(120)
@Tag("system")
final class TypedInputTest {
  private static final Map<String, String> PATIENT = Map.of("TRIVET_TIMEOUT", "60");
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  private final CommandUse use = new CommandUse();
  private final List<String> passwordsTried = new CopyOnWriteArrayList<>();
  private volatile String password = "secret";

  @TempDir private Path directory;
  private SmallNode node;

  @BeforeEach
  void start() throws IOException {
    node = SmallNode.with(new AuthService(), new LeaseService());
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"DOWN, UP", "UP\r", " DOWN ,UP, ", "http://DOWN, HTTP://UP/"})
  void theNodeThatIsUpIsReachedHoweverTheEndpointsAreWritten(String form) throws IOException {
    try (Socket down = new Socket()) {
      down.bind(ANY_PORT);
      String endpoints =
          form.replace("DOWN", "127.0.0.1:" + down.getLocalPort()).replace("UP", node.endpoint());

      assertThat(use.run(PATIENT, "put", "k", "v", "--endpoints", endpoints)).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "http://UP,https://UP | both http:// and https://",
        "UP UP | commas",
        "unix://UP | only http:// and https://",
        "http://UP/v3 | path",
        "http://127.0.0.1 | port"
      })
  void ambiguousEndpointsAreRejectedWithTheCause(String form, String cause) {
    assertThat(use.run("get", "k", "--endpoints", form.replace("UP", node.endpoint())))
        .isEqualTo(2);
    assertThat(use.errors().getFirst()).contains(cause);
  }

  @Test
  void httpsNeverFallsBackToPlainText() {
    assertThat(use.run("put", "k", "v", "--endpoints", "https://" + node.endpoint())).isEqualTo(4);
    assertThat(use.errors().getFirst()).contains("TLS");
  }

  @Test
  void aTlsPortNeedsTheCaAndSaysSo() throws Exception {
    TestCertificates certificates = new TestCertificates(directory, "ca").sign("node");
    Server server =
        NettyServerBuilder.forAddress(ANY_PORT)
            .useTransportSecurity(
                certificates.certificate("node").toFile(), certificates.key("node").toFile())
            .addService(new LeaseService())
            .build()
            .start();
    try {
      String address = "127.0.0.1:" + server.getPort();
      String ca = "--cacert=" + certificates.authority();

      assertThat(use.run(PATIENT, "lease", "grant", "5", ca, "--endpoints=https://" + address))
          .isZero();
      assertThat(use.run("lease", "grant", "5", "--endpoints=" + address)).isEqualTo(4);
      assertThat(use.run("lease", "grant", "5", "--endpoints=https://" + address)).isEqualTo(4);
      assertThat(use.run("lease", "grant", "5", ca, "--endpoints=http://" + address)).isEqualTo(2);

      assertThat(use.errors().get(0)).contains("TLS", "--cacert");
      assertThat(use.errors().get(2)).contains("not trusted", "--cacert");
      assertThat(use.errors().get(4)).contains("http://", "https://");
    } finally {
      server.shutdownNow().awaitTermination();
    }
  }

  @Test
  void aSettingsFileMayHaveAByteOrderMarkAndTrailingSpaces() throws IOException {
    String text = "\uFEFFendpoints = " + node.endpoint() + " \r\noutput = value \t\r\n";
    Path utf8 = Files.writeString(directory.resolve("utf8"), text);
    Path utf16 = Files.writeString(directory.resolve("utf16"), text, UTF_16LE);

    assertThat(use.run(PATIENT, "put", "k", "v", "--config=" + utf8)).isZero();
    assertThat(use.run(PATIENT, "put", "k", "v", "--config=" + utf16)).isEqualTo(2);
    assertThat(use.errors().getFirst()).endsWith("the content is not UTF-8 text");
  }

  @ParameterizedTest
  @ValueSource(strings = {"\uFEFFsecret\r\n", "secret \n", "secret\n\n"})
  void aPasswordFileIsTrimmed(String text) throws IOException {
    Path file = Files.writeString(directory.resolve("password"), text);

    assertThat(run("put", "k", "v", "--user=root", "--password-file=" + file)).isZero();
  }

  @Test
  void aPasswordThatEndsWithASpaceKeepsWorking() throws IOException {
    password = "secret ";
    Path file = Files.writeString(directory.resolve("password"), "secret \n");
    Path settings = Files.writeString(directory.resolve("settings"), "password = secret \n");
    Path login = Files.writeString(directory.resolve("login"), "user = root:secret \n");

    assertThat(run("put", "k", "v", "--user=root", "--password-file=" + file)).isZero();
    assertThat(run("put", "k", "v", "--user=root", "--config=" + settings)).isZero();
    assertThat(run("put", "k", "v", "--config=" + login)).isZero();
    assertThat(passwordsTried).containsOnly("secret ");
  }

  @Test
  void aWrongPasswordStaysWrong() {
    assertThat(run("put", "k", "v", "--user=root: wrong")).isEqualTo(6);
  }

  @Test
  void aMissingUserIsNamedAsTheCause() {
    assertThat(run("lease", "grant", "401")).isEqualTo(6);
    assertThat(use.errors().getFirst()).contains("no user was given", "user name is empty");
  }

  @Test
  void secondsMayBeWrittenAsDurations() {
    assertThat(run("lease", "grant", "2m", "--timeout", "1m30s")).isZero();
    assertThat(run("lease", "grant", "1500ms")).isEqualTo(2);

    assertThat(use.out()).contains("TTL 120 s");
    assertThat(use.errors().getFirst()).contains("'1500ms'", "whole number of seconds");
  }

  @ParameterizedTest
  @CsvSource({
    "lock x --ttl 1m --wait 1h",
    "elect x --ttl 1m --wait 1h",
    "lease keep-alive 1 --seconds 2m"
  })
  void everyOptionInSecondsTakesADuration(String line) {
    assertThat(Cli.commandLine().parseArgs((line + " --help").split(" ", -1)).errors()).isEmpty();
  }

  @Test
  void transactionTextMayHaveCarriageReturns() {
    assertThat(TxnText.parse("mod(\"a\") = \"1\" \r\n\r\nput a 1\r\n"))
        .isEqualTo(TxnText.parse("mod(\"a\") = \"1\"\n\nput a 1\n"));
    assertThat(TxnText.parse("\r\nput a 1\r\n")).isEqualTo(TxnText.parse("\nput a 1\n"));
  }

  private int run(String... arguments) {
    return use.run(
        PATIENT,
        Stream.concat(Stream.of(arguments), Stream.of("--endpoints=" + node.endpoint()))
            .toArray(String[]::new));
  }

  private static RuntimeException rejection(ErrorCode code) {
    return Status.INVALID_ARGUMENT.withDescription(code.text()).asRuntimeException();
  }

  private final class AuthService extends AuthGrpc.AuthImplBase {
    @Override
    public void authenticate(
        AuthenticateRequest request, StreamObserver<AuthenticateResponse> response) {
      passwordsTried.add(request.getPassword());
      if (request.getPassword().equals(password)) {
        response.onNext(AuthenticateResponse.newBuilder().setToken("token").build());
        response.onCompleted();
      } else {
        response.onError(rejection(ErrorCode.AUTH_FAILED));
      }
    }
  }

  /** Grants every lease, but requires authentication if the time to live is 401. */
  private static final class LeaseService extends LeaseGrpc.LeaseImplBase {
    @Override
    public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> response) {
      if (request.getTTL() == 401) {
        response.onError(rejection(ErrorCode.USER_EMPTY));
      } else {
        response.onNext(LeaseGrantResponse.newBuilder().setID(1).setTTL(request.getTTL()).build());
        response.onCompleted();
      }
    }
  }
}
