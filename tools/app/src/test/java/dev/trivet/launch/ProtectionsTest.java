package dev.trivet.launch;

import static dev.trivet.launch.Protections.Protection.CLIENT_TLS;
import static dev.trivet.launch.Protections.Protection.LOGIN;
import static dev.trivet.launch.Protections.Protection.PEER_TLS;
import static dev.trivet.launch.Protections.Protection.SECRET;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.api.s3.S3Options;
import dev.trivet.node.NodeOptions;
import dev.trivet.node.bootstrap.InitialMember;
import dev.trivet.peer.ClusterSecret;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ProtectionsTest {
  private static final String LOCAL = "127.0.0.1:1";
  private static final String REMOTE = "192.0.2.1:1";

  @Test
  void aNodeOnLoopbackNeedsNothing() {
    assertThat(Protections.missing(options(LOCAL, LOCAL, ""), false)).isEmpty();
    assertThat(Protections.missing(options(REMOTE, REMOTE, "127.0.0.2"), false)).isEmpty();
  }

  @Test
  void aNodeThatBindsAllAddressesNeedsEverything() {
    assertThat(Protections.missing(options(LOCAL, LOCAL, "0.0.0.0"), false))
        .containsExactly(SECRET, LOGIN, CLIENT_TLS, PEER_TLS);
  }

  @Test
  void tlsIsNeededOnEachPortThatOtherHostsReach() {
    NodeOptions s3 = options(LOCAL, LOCAL, "").with(new S3Options(REMOTE, List.of()));

    assertThat(Protections.missing(s3, true)).containsExactly(SECRET, CLIENT_TLS);
    assertThat(Protections.missing(options(LOCAL, REMOTE, ""), true))
        .containsExactly(SECRET, PEER_TLS);
  }

  private static NodeOptions options(String client, String raft, String bindHost) {
    InitialMember.Addresses addresses = new InitialMember.Addresses(raft, "127.0.0.1:2", client);
    return new NodeOptions(
        "n1", Path.of("unused"), addresses, bindHost, ClusterSecret.NONE, List.of());
  }
}
