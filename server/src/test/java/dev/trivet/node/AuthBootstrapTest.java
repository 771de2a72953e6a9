package dev.trivet.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthStatusRequest;
import dev.trivet.proto.etcd.AuthUserAddRequest;
import dev.trivet.proto.etcd.AuthenticateRequest;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.RangeRequest;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
@Timeout(180)
final class AuthBootstrapTest {
  @Test
  void aNewClusterNeverServesAnAnonymousClient(@TempDir Path directory) {
    try (InProcessCluster cluster = new InProcessCluster(directory, 3, "first")) {
      for (String name : List.of("n1", "n2", "n3")) {
        assertThat(firstResponse(cluster.channel(name))).contains("user name is empty");
      }

      await().ignoreExceptions().until(() -> !logIn(cluster.channel("n2"), "first").isEmpty());
    }
  }

  @Test
  void thePasswordAppliesOnlyWhileAuthenticationIsOff(@TempDir Path directory) throws Exception {
    try (InProcessCluster cluster = new InProcessCluster(directory, 1)) {
      Channel channel = cluster.channel("n1");
      AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel);
      await()
          .ignoreExceptions()
          .until(() -> !auth.authStatus(AuthStatusRequest.getDefaultInstance()).getEnabled());
      var _ =
          auth.userAdd(
              AuthUserAddRequest.newBuilder().setName("root").setPassword("foreign").build());

      for (String password : List.of("first", "second")) {
        cluster.stop("n1");
        cluster.start("n1", password);
        assertThat(firstResponse(channel)).contains("user name is empty");
      }

      await().ignoreExceptions().until(() -> !logIn(channel, "first").isEmpty());
      assertThatThrownBy(() -> logIn(channel, "second"))
          .hasMessageContaining("authentication failed");
    }
  }

  /** Repeats an anonymous read, which needs no leader, until it is served or rejected for good. */
  private static String firstResponse(Channel channel) {
    RangeRequest read =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("a"))
            .setSerializable(true)
            .build();
    return await()
        .pollInterval(Duration.ofMillis(10))
        .until(
            () -> {
              ((ManagedChannel) channel).resetConnectBackoff();
              try {
                return "served: " + KVGrpc.newBlockingStub(channel).range(read);
              } catch (StatusRuntimeException e) {
                return String.valueOf(e.getMessage());
              }
            },
            response -> response.startsWith("served") || response.startsWith("INVALID_ARGUMENT"));
  }

  private static String logIn(Channel channel, String password) {
    return AuthGrpc.newBlockingStub(channel)
        .authenticate(
            AuthenticateRequest.newBuilder().setName("root").setPassword(password).build())
        .getToken();
  }
}
