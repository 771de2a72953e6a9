package dev.trivet.api.admin;

import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.peer.ExtentStatRequest;
import dev.trivet.proto.peer.ExtentStatResponse;
import dev.trivet.proto.peer.ExtentsGrpc;
import dev.trivet.state.entry.ExtentId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the members which extents are on their disks. A member that fails to respond once is not
 * asked again by this census, and counts as holding nothing. Used by one thread.
 */
final class ExtentCensus {
  /** The most ids that a member accepts in one request. */
  static final int MAX_IDS = 10_000;

  private static final Logger LOG = LoggerFactory.getLogger(ExtentCensus.class);
  private static final long RESPONSE_SECONDS = 2;

  /** For a member that has responded before. One slow read must not void hundreds of responses. */
  private static final long LATER_RESPONSE_SECONDS = 20;

  private final PeerNetwork peers;
  private final Function<List<ExtentId>, Set<ExtentId>> presentAmong;
  private final List<Member> members;
  private final Set<Member> silent = new HashSet<>();
  private long responseSeconds = RESPONSE_SECONDS;

  ExtentCensus(
      PeerNetwork peers,
      Function<List<ExtentId>, Set<ExtentId>> presentAmong,
      List<Member> members) {
    this.peers = peers;
    this.presentAmong = presentAmong;
    this.members = members;
  }

  /** The members that did not respond. */
  Set<Member> silent() {
    return Set.copyOf(silent);
  }

  /** For each of at most {@link #MAX_IDS} extents, in order, the members that hold it. Blocks. */
  List<Set<Member>> holders(List<ExtentId> ids) {
    ExtentStatRequest.Builder request = ExtentStatRequest.newBuilder();
    List<Set<Member>> holders = new ArrayList<>();
    for (ExtentId id : ids) {
      request.addIds(id.toByteString());
      holders.add(new HashSet<>());
    }
    Map<Member, Future<ExtentStatResponse>> calls = new HashMap<>();
    for (Member member : members) {
      if (member.id() == peers.self().id()) {
        record(member, ids.stream().map(presentAmong.apply(ids)::contains).toList(), holders);
      } else if (!silent.contains(member)) {
        calls.put(
            member,
            ExtentsGrpc.newFutureStub(peers.channel(member))
                .withDeadlineAfter(responseSeconds, TimeUnit.SECONDS)
                .stat(request.build()));
      }
    }
    calls.forEach((member, call) -> {
      try {
        record(member, call.get().getPresentList(), holders);
      } catch (ExecutionException e) {
        LOG.debug("{} did not report which extents it holds", member.name(), e);
        silent.add(member);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
      }
    });
    responseSeconds = LATER_RESPONSE_SECONDS;
    return holders;
  }

  private static void record(Member member, List<Boolean> present, List<Set<Member>> holders) {
    for (int i = 0; i < holders.size(); i++) {
      if (present.get(i)) {
        holders.get(i).add(member);
      }
    }
  }
}
