package dev.trivet.client.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.ClusterGrpc;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.MemberListRequest;
import dev.trivet.proto.etcd.MemberListResponse;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RangeResponse;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Nodes on loopback that serve only the member list and their own address as a key. */
final class MemberDiscoveryTest {
  private final List<FakeNode> nodes = new ArrayList<>();
  private final List<FakeNode> members = new CopyOnWriteArrayList<>();
  private final List<Endpoint> dialled = new ArrayList<>();

  private final class FakeNode extends ClusterGrpc.ClusterImplBase {
    final Server server;
    final Endpoint endpoint;
    volatile long clusterId = 1;
    volatile boolean hasListed;

    FakeNode() throws IOException {
      server =
          NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
              .addService(this)
              .addService(
                  new KVGrpc.KVImplBase() {
                    @Override
                    public void range(
                        RangeRequest request, StreamObserver<RangeResponse> observer) {
                      observer.onNext(
                          RangeResponse.newBuilder()
                              .addKvs(
                                  KeyValue.newBuilder()
                                      .setValue(ByteString.copyFromUtf8(endpoint.toString())))
                              .build());
                      observer.onCompleted();
                    }
                  })
              .build()
              .start();
      endpoint = new Endpoint("127.0.0.1", server.getPort());
    }

    @Override
    public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> observer) {
      MemberListResponse.Builder response = MemberListResponse.newBuilder();
      response.getHeaderBuilder().setClusterId(clusterId);
      members.forEach(
          member -> response.addMembersBuilder().addClientURLs("http://" + member.endpoint));
      observer.onNext(response.build());
      observer.onCompleted();
      hasListed = true;
    }

    void stop() throws InterruptedException {
      server.shutdown().awaitTermination();
    }
  }

  @BeforeEach
  void start() throws IOException {
    for (int i = 0; i < 4; i++) {
      nodes.add(new FakeNode());
    }
    members.addAll(nodes);
  }

  @AfterEach
  void stop() {
    nodes.forEach(node -> node.server.shutdownNow());
  }

  @Test
  @Tag("system")
  void aClientOutlivesAllOfItsConfiguredNodes() throws Exception {
    try (TrivetClient client =
        TrivetClient.builder(List.of(at(0).toString(), at(1).toString()))
            .deadline(Duration.ofSeconds(30))
            .connect()) {
      assertThat(responder(client)).isIn(at(0), at(1));
      await().until(() -> nodes.stream().anyMatch(node -> node.hasListed));
      nodes.get(0).stop();
      nodes.get(1).stop();

      await()
          .ignoreException(TrivetException.class)
          .until(() -> List.of(at(2), at(3)).contains(responder(client)));
    }
  }

  @Test
  void onlyMembersOfTheSameClusterAreAddedUntilTheyAreRemoved() throws Exception {
    nodes.get(3).clusterId = 2;
    MemberDiscovery discovery = afterLosingTheFirstNode(at(0), at(1));
    assertThat(discovery.added()).containsExactly(at(2));

    members.remove(2);
    refresh(discovery, 1);
    assertThat(discovery.added()).isEmpty();
  }

  @Test
  void aClientOfOneNodeMovesOnOnlyOnceThatIsRemoved() throws Exception {
    MemberDiscovery discovery = afterLosingTheFirstNode(new Endpoint("localhost", at(0).port()));
    assertThat(discovery.added()).isEmpty();

    members.removeFirst();
    refresh(discovery, 0);
    assertThat(discovery.added()).containsExactly(at(1), at(2), at(3));
  }

  @Test
  void aClientBehindProxiesDialsNoMember() throws Exception {
    members.removeAll(nodes.subList(0, 2));

    assertThat(afterLosingTheFirstNode(at(0), at(1)).added()).isEmpty();
    assertThat(dialled).isEmpty();
  }

  private MemberDiscovery afterLosingTheFirstNode(Endpoint... configured) throws Exception {
    MemberDiscovery discovery =
        new MemberDiscovery(
            List.of(configured),
            endpoint -> {
              dialled.add(endpoint);
              return connect(endpoint);
            },
            Duration.ofSeconds(30));
    refresh(discovery, 0);
    assertThat(dialled).isEmpty();
    nodes.getFirst().stop();
    refresh(discovery, 0);
    return discovery;
  }

  private void refresh(MemberDiscovery discovery, int node) {
    ManagedChannel channel = connect(at(node));
    discovery.refresh(channel);
    channel.shutdownNow();
  }

  private Endpoint at(int node) {
    return nodes.get(node).endpoint;
  }

  private static Endpoint responder(TrivetClient client) {
    return Endpoint.parse(client.keys().get("node").orElseThrow().getValue().toStringUtf8());
  }

  private static ManagedChannel connect(Endpoint endpoint) {
    return NettyChannelBuilder.forAddress(new InetSocketAddress(endpoint.host(), endpoint.port()))
        .usePlaintext()
        .build();
  }
}
