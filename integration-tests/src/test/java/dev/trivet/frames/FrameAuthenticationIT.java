package dev.trivet.frames;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.api.frames.FrameRouter;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.frames.FrameConnection;
import dev.trivet.errors.ErrorCode;
import dev.trivet.local.TestClients;
import dev.trivet.peer.frames.FrameService;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Framed connections with the users of a real node. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
@Tag("system")
final class FrameAuthenticationIT extends FramePorts {
  private static final int USER = 41;

  private static ApiCluster cluster;
  private static ApiNode node;
  private static TrivetClient root;

  FrameAuthenticationIT(boolean isTls) {
    super(isTls);
  }

  @BeforeAll
  static void startNode() throws Exception {
    cluster = new ApiCluster(List.of(TokenKind.SIMPLE));
    node = cluster.leader();
    root = TestClients.builder(List.of(cluster.endpoints())).user("root", "secret").connect();
    root.access().addUser("root", "secret");
    root.access().grantRole("root", "root");
    root.access().enable();
  }

  @AfterAll
  static void stopNode() throws IOException {
    root.close();
    cluster.close();
  }

  @BeforeEach
  void startPort() throws IOException {
    FrameRouter router = new FrameRouter(node.self, node.guard);
    router.register(
        ECHO,
        call -> {
          handled.incrementAndGet();
          return call.payload();
        });
    router.register(USER, call -> UTF_8.encode(call.caller().user()));
    start("127.0.0.1", node.served().withFrames((FrameService) router));
  }

  @Test
  void bothSidesLearnWhoTheOtherIs() {
    FrameConnection connection = asRoot().connect(endpoint, TIMEOUT);
    assertThat(connection.memberName()).isEqualTo(node.self.name());
    assertThat(connection.incarnation()).isEqualTo(node.self.incarnation());
    assertThat(UTF_8.decode(connection.call(USER, TIMEOUT)).toString()).isEqualTo("root");
    assertFails(ErrorCode.UNIMPLEMENTED, () -> connection.call(200, TIMEOUT));
  }

  @Test
  void aClientWithoutAUserIsRejected() {
    assertFails(
        isTls ? ErrorCode.PERMISSION_DENIED : ErrorCode.USER_EMPTY,
        () -> frames(builder("unknown")).connect(endpoint, TIMEOUT));
  }

  @Test
  void aRevokedTokenEndsTheConnectionAndTheNextOneGetsANewToken() {
    String user = "user-" + isTls;
    root.access().addUser(user, "secret");
    FrameClient client = frames(builder("root").user(user, "secret"));
    FrameConnection connection = client.connect(endpoint, TIMEOUT);

    root.access().changePassword(user, "secret");

    assertFails(ErrorCode.INVALID_AUTH_TOKEN, () -> connection.call(ECHO, TIMEOUT));
    assertThat(connection.isOpen()).isFalse();
    assertThat(handled).hasValue(0);
    assertThat(UTF_8.decode(client.connect(endpoint, TIMEOUT).call(USER, TIMEOUT)).toString())
        .isEqualTo(user);
  }

  /** By certificate over TLS, and otherwise by token. */
  private FrameClient asRoot() {
    return isTls ? frames(builder("root")) : Objects.requireNonNull(FrameClient.of(root.channel()));
  }
}
