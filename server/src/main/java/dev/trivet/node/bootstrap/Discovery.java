package dev.trivet.node.bootstrap;

import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerChannels;
import dev.trivet.peer.PeerErrors;
import dev.trivet.peer.PeerTrust;
import dev.trivet.proto.peer.FoundingGrpc;
import dev.trivet.proto.peer.IntroduceRequest;
import dev.trivet.proto.peer.IntroduceResponse;
import dev.trivet.state.cluster.FeatureLevel;
import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The RPCs by which a node that is not a member yet asks others for their identity and cluster. */
final class Discovery implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Discovery.class);
  private static final long CALL_SECONDS = 2;

  private final PeerTrust trust;
  private final Member self;
  private final Map<InitialMember, ManagedChannel> channels = new HashMap<>();
  private String rejection = "";

  Discovery(PeerTrust trust, Member self) {
    this.trust = trust;
    this.self = self;
  }

  /**
   * The responses of the nodes that are up. The members that those name are asked too, because the
   * leader must learn of a node that wants to join, and may have been added after its list was
   * written.
   */
  Map<InitialMember, IntroduceResponse> ask(List<InitialMember> others)
      throws InterruptedException {
    rejection = "";
    Map<InitialMember, IntroduceResponse> responses = introduce(others);
    Set<String> asked = new HashSet<>(Set.of(self.peerAddress()));
    others.forEach(other -> asked.add(other.addresses().peer()));
    List<InitialMember> further = new ArrayList<>();
    for (IntroduceResponse response : responses.values()) {
      for (Member member : MemberMessages.readAll(response.getMembersList())) {
        if (!response.getClusterId().isEmpty()
            && !member.name().equals(self.name())
            && asked.add(member.peerAddress())) {
          further.add(
              new InitialMember(
                  member.name(),
                  new InitialMember.Addresses(
                      member.raftAddress(), member.peerAddress(), member.clientAddress())));
        }
      }
    }
    responses.putAll(introduce(further));
    return responses;
  }

  private Map<InitialMember, IntroduceResponse> introduce(List<InitialMember> others)
      throws InterruptedException {
    Map<InitialMember, IntroduceResponse> responses = new HashMap<>();
    IntroduceRequest request =
        IntroduceRequest.newBuilder()
            .setSelf(MemberMessages.write(self))
            .setMaxFeatureLevel(FeatureLevel.HIGHEST)
            .build();
    List<Future<IntroduceResponse>> calls = new ArrayList<>();
    for (InitialMember other : others) {
      calls.add(
          FoundingGrpc.newFutureStub(channel(other))
              .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
              .introduce(request));
    }
    for (int i = 0; i < others.size(); i++) {
      InitialMember other = others.get(i);
      try {
        responses.put(other, calls.get(i).get());
      } catch (ExecutionException e) {
        LOG.debug("{} does not respond yet", other.name(), e);
        TrivetException there = PeerErrors.thrownThere(e);
        if (there != null) {
          rejection = other.name() + " rejects this node: " + there.getMessage();
        }
        // The next round is the backoff.
        channel(other).resetConnectBackoff();
      }
    }
    return responses;
  }

  private ManagedChannel channel(InitialMember other) {
    return channels.computeIfAbsent(other, _ -> PeerChannels.open(trust, other.addresses().peer()));
  }

  /** The error of a node that rejected this one in the last round; empty if none did. */
  String rejection() {
    return rejection;
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
  }
}
