package dev.trivet.api.etcd;

import dev.trivet.api.admin.CopyGuard;
import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.ClusterGrpc;
import dev.trivet.proto.etcd.Member;
import dev.trivet.proto.etcd.MemberAddRequest;
import dev.trivet.proto.etcd.MemberAddResponse;
import dev.trivet.proto.etcd.MemberListRequest;
import dev.trivet.proto.etcd.MemberListResponse;
import dev.trivet.proto.etcd.MemberPromoteRequest;
import dev.trivet.proto.etcd.MemberPromoteResponse;
import dev.trivet.proto.etcd.MemberRemoveRequest;
import dev.trivet.proto.etcd.MemberRemoveResponse;
import dev.trivet.proto.etcd.MemberUpdateRequest;
import dev.trivet.proto.etcd.MemberUpdateResponse;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.GiveUpPlace;
import dev.trivet.proto.log.KeepPlace;
import dev.trivet.proto.log.PlaceRecord;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Membership;
import dev.trivet.state.members.MemberReservations;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.stub.StreamObserver;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * etcd's Cluster service. A member can be added before its node starts, as in etcd: it gets a
 * {@link MemberReservations reservation}, and the leader adds the node once it starts ({@code
 * node.Admissions}). Alternatively, the node is started first with an empty directory, waits to
 * join, and is then added by the URL of its peer or Raft address. Every new member receives the
 * data as a learner, and is then promoted unless it was added as a learner. Each member advertises
 * its own addresses.
 *
 * <p>Source: etcd API reference, service Cluster.
 */
public final class ClusterService extends ClusterGrpc.ClusterImplBase {
  private static final long CATCH_UP_LOOK_MILLIS = 100;

  private final CommandLog log;
  private final Membership membership;
  private final CopyGuard copies;
  private final Headers headers;
  private final Schemes schemes;
  private final Store store;
  private final RandomGenerator random;

  /**
   * @param random generates the ids of members whose nodes have not started
   */
  public ClusterService(
      CommandLog log,
      Membership membership,
      CopyGuard copies,
      Store store,
      Headers headers,
      Schemes schemes,
      RandomGenerator random) {
    this.store = store;
    this.random = random;
    this.log = log;
    this.membership = membership;
    this.copies = copies;
    this.headers = headers;
    this.schemes = schemes;
  }

  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          if (request.getLinearizable()) {
            Calls.await(log.readBarrier());
          }
          return MemberListResponse.newBuilder()
              .setHeader(headers.withoutRevision())
              .addAllMembers(members())
              .build();
        });
  }

  /** If the node is already running, waits until it has caught up, which may take a long time. */
  @Override
  public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          List<String> addresses = PeerUrls.addresses(request.getPeerURLsList());
          Calls.await(log.readBarrier());
          requireFree(addresses);
          if (request.getIsLearner() && hasLearner()) {
            throw ErrorCode.TOO_MANY_LEARNERS.exception();
          }
          String waiting = waitingAt(addresses);
          Member added =
              waiting.isEmpty()
                  ? keepPlace(addresses, request.getIsLearner())
                  : admit(waiting, addresses, request.getIsLearner());
          return MemberAddResponse.newBuilder()
              .setHeader(headers.withoutRevision())
              .setMember(added)
              .addAllMembers(members())
              .build();
        });
  }

  private void requireFree(List<String> addresses) {
    boolean isTaken =
        membership.members().stream().anyMatch(member -> isAt(addresses, member))
            || places().stream()
                .anyMatch(place -> !Collections.disjoint(place.getAddressesList(), addresses));
    if (isTaken) {
      throw ErrorCode.PEER_URL_EXISTS.exception();
    }
  }

  private boolean hasLearner() {
    return membership.members().stream()
            .anyMatch(member -> member.role() == dev.trivet.peer.Member.Role.LEARNER)
        || places().stream().anyMatch(PlaceRecord::getIsLearner);
  }

  /** The name of the node that is waiting to join at these addresses; empty if there is none. */
  private String waitingAt(List<String> addresses) {
    return membership.waiting().stream()
        .filter(visitor -> isAt(addresses, visitor))
        .map(dev.trivet.peer.Member::name)
        .findFirst()
        .orElse("");
  }

  private Member admit(String name, List<String> addresses, boolean isLearner) {
    var _ = copies.checkDeparture(name, /* isForced= */ false);
    Calls.await(membership.add(name), Membership.LONGEST_CHANGE);
    if (!isLearner && !copies.hasLayout()) {
      if (holdsAllExtents(name)) {
        promote(name);
      } else {
        // Fetching can take hours. With a reservation, the leader promotes the learner afterwards.
        var _ = keepPlace(addresses, /* isLearner= */ false);
      }
    }
    return members().stream()
        .filter(member -> member.getName().equals(name))
        .findFirst()
        .orElseThrow(ErrorCode.MEMBER_NOT_FOUND::exception);
  }

  private boolean holdsAllExtents(String learner) {
    try {
      var _ = copies.checkPromotion(learner, /* isForced= */ false);
      return true;
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.COPIES_MISSING || e.code() == ErrorCode.UNREACHABLE) {
        return false;
      }
      throw e;
    }
  }

  private Member keepPlace(List<String> addresses, boolean isLearner) {
    PlaceRecord place =
        PlaceRecord.newBuilder()
            .setId(random.nextLong() | 1)
            .addAllAddresses(addresses)
            .setIsLearner(isLearner)
            .build();
    propose(Command.newBuilder().setKeepPlace(KeepPlace.newBuilder().setPlace(place)));
    return unstarted(place);
  }

  /** Proposes a command and waits until this node has applied it. */
  private void propose(Command.Builder command) {
    var _ = Calls.accepted(Calls.await(log.propose(command.build())));
    Calls.await(log.readBarrier());
  }

  private static boolean isAt(List<String> addresses, dev.trivet.peer.Member member) {
    return addresses.contains(member.peerAddress()) || addresses.contains(member.raftAddress());
  }

  private void promote(String name) {
    long begin = System.nanoTime();
    while (true) {
      try {
        Calls.await(membership.promote(name));
        return;
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.LEARNER_NOT_READY
            || System.nanoTime() - begin > Calls.LONGEST_WAIT.toNanos()) {
          throw e;
        }
      }
      try {
        Thread.sleep(CATCH_UP_LOOK_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
      }
    }
  }

  /**
   * A started member advertises its own addresses, so only an update that changes nothing is
   * accepted for it.
   */
  @Override
  public void memberUpdate(
      MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          List<String> addresses = PeerUrls.addresses(request.getPeerURLsList());
          if (place(request.getID()).isPresent()) {
            // A node at a reservation's address would claim the reservation.
            if (membership.members().stream().anyMatch(member -> isAt(addresses, member))) {
              throw ErrorCode.PEER_URL_EXISTS.exception();
            }
            PlaceRecord place =
                PlaceRecord.newBuilder().setId(request.getID()).addAllAddresses(addresses).build();
            propose(
                Command.newBuilder()
                    .setKeepPlace(KeepPlace.newBuilder().setPlace(place).setIsChange(true)));
            return MemberUpdateResponse.newBuilder()
                .setHeader(headers.withoutRevision())
                .addAllMembers(members())
                .build();
          }
          dev.trivet.peer.Member member = member(request.getID());
          if (addresses.size() != 1 || !isAt(addresses, member)) {
            throw ErrorCode.UNIMPLEMENTED.exception(
                "a member's address cannot be changed through this API: %s is at %s"
                    .formatted(member.name(), member.peerAddress()));
          }
          return MemberUpdateResponse.newBuilder()
              .setHeader(headers.withoutRevision())
              .addAllMembers(members())
              .build();
        });
  }

  @Override
  public void memberRemove(
      MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          if (place(request.getID()).isPresent()) {
            propose(
                Command.newBuilder()
                    .setGiveUpPlace(GiveUpPlace.newBuilder().setId(request.getID())));
          } else {
            remove(member(request.getID()));
          }
          return MemberRemoveResponse.newBuilder()
              .setHeader(headers.withoutRevision())
              .addAllMembers(members())
              .build();
        });
  }

  /** Maps failures to etcd's errors. Trivet's own API reports which members are unresponsive. */
  private void remove(dev.trivet.peer.Member member) {
    boolean isLastVoter =
        membership.members().stream()
            .allMatch(each ->
                each.role() == dev.trivet.peer.Member.Role.LEARNER || each.id() == member.id());
    if (isLastVoter) {
      throw ErrorCode.TOO_FEW_STARTED.exception();
    }
    try {
      var _ = copies.checkRemoval(member.name(), /* isForced= */ false);
      Calls.await(membership.remove(member.name()));
    } catch (TrivetException e) {
      throw e.code() == ErrorCode.UNREACHABLE
          ? ErrorCode.UNHEALTHY_CLUSTER.exception(ErrorCode.UNHEALTHY_CLUSTER.text(), e)
          : e;
    }
  }

  @Override
  public void memberPromote(
      MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> observer) {
    Calls.answer(
        observer,
        () -> {
          if (place(request.getID()).isPresent()) {
            throw ErrorCode.LEARNER_NOT_READY.exception();
          }
          dev.trivet.peer.Member member = member(request.getID());
          if (member.role() != dev.trivet.peer.Member.Role.LEARNER) {
            throw ErrorCode.MEMBER_NOT_LEARNER.exception();
          }
          if (!holdsAllExtents(member.name())) {
            throw ErrorCode.LEARNER_NOT_READY.exception();
          }
          Calls.await(membership.promote(member.name()));
          return MemberPromoteResponse.newBuilder()
              .setHeader(headers.withoutRevision())
              .addAllMembers(members())
              .build();
        });
  }

  private dev.trivet.peer.Member member(long id) {
    return membership.members().stream()
        .filter(member -> member.id() == id)
        .findFirst()
        .orElseThrow(ErrorCode.MEMBER_NOT_FOUND::exception);
  }

  /** Finds a reservation that was made on any node before this call. */
  private Optional<PlaceRecord> place(long id) {
    Calls.await(log.readBarrier());
    return places().stream().filter(place -> place.getId() == id).findFirst();
  }

  private List<PlaceRecord> places() {
    try (ReadView view = store.view()) {
      return MemberReservations.all(view);
    }
  }

  private List<Member> members() {
    return Stream.concat(
            membership.members().stream().map(this::started),
            places().stream().map(this::unstarted))
        .toList();
  }

  private Member started(dev.trivet.peer.Member member) {
    return Member.newBuilder()
        .setID(member.id())
        .setName(member.name())
        .addPeerURLs(schemes.peer() + "://" + member.peerAddress())
        .addClientURLs(schemes.client() + "://" + member.clientAddress())
        .setIsLearner(member.role() == dev.trivet.peer.Member.Role.LEARNER)
        .build();
  }

  /** An unstarted member as etcd shows it: without a name or client URLs. */
  private Member unstarted(PlaceRecord place) {
    return Member.newBuilder()
        .setID(place.getId())
        .addAllPeerURLs(
            place.getAddressesList().stream()
                .map(address -> schemes.peer() + "://" + address)
                .toList())
        .setIsLearner(place.getIsLearner())
        .build();
  }
}
