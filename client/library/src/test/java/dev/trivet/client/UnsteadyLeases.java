package dev.trivet.client;

import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseGrantResponse;
import dev.trivet.proto.etcd.LeaseGrpc;
import dev.trivet.proto.etcd.LeaseKeepAliveRequest;
import dev.trivet.proto.etcd.LeaseKeepAliveResponse;
import dev.trivet.proto.etcd.LeaseRevokeRequest;
import dev.trivet.proto.etcd.LeaseRevokeResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A lease service that ignores renewals on its first stream, and drops the response to its first
 * revocation. Leases never expire. Tests can enable further faults.
 */
final class UnsteadyLeases extends LeaseGrpc.LeaseImplBase {
  private final Map<Long, Long> secondsById = new ConcurrentHashMap<>();
  private final List<Long> revoked = new CopyOnWriteArrayList<>();
  private final AtomicBoolean hasStoodStill = new AtomicBoolean();
  private volatile boolean isLosingItsLeader;
  private volatile long refused;

  /** The lease of each revocation that came. */
  List<Long> revoked() {
    return List.copyOf(revoked);
  }

  /** Drops the response to the next grant, and then reports that there is no leader. */
  void loseTheLeader() {
    isLosingItsLeader = true;
  }

  /** Denies renewals of this lease. The error is sent only after the next renewal has arrived. */
  void reject(long id) {
    refused = id;
  }

  @Override
  public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> answer) {
    if (isLosingItsLeader) {
      answer.onError(
          secondsById.put(request.getID(), request.getTTL()) == null
              ? Status.UNAVAILABLE.asRuntimeException()
              : refusal(ErrorCode.NO_LEADER));
      return;
    }
    secondsById.put(request.getID(), request.getTTL());
    answer.onNext(
        LeaseGrantResponse.newBuilder().setID(request.getID()).setTTL(request.getTTL()).build());
    answer.onCompleted();
  }

  @Override
  public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> answer) {
    revoked.add(request.getID());
    if (secondsById.remove(request.getID()) == null) {
      answer.onError(refusal(ErrorCode.LEASE_NOT_FOUND));
    } else if (revoked.size() == 1) {
      answer.onError(Status.UNAVAILABLE.asRuntimeException());
    } else {
      answer.onNext(LeaseRevokeResponse.getDefaultInstance());
      answer.onCompleted();
    }
  }

  private static StatusRuntimeException refusal(ErrorCode code) {
    return code.grpcCode().toStatus().asRuntimeException(StatusMapper.trailersOf(code.exception()));
  }

  @Override
  public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
      StreamObserver<LeaseKeepAliveResponse> answers) {
    boolean isAnswering = hasStoodStill.getAndSet(true);
    return new StreamObserver<>() {
      private boolean isRefusing;

      @Override
      public void onNext(LeaseKeepAliveRequest request) {
        if (isRefusing) {
          answers.onError(refusal(ErrorCode.PERMISSION_DENIED));
        } else if (request.getID() == refused) {
          isRefusing = true;
        } else if (isAnswering) {
          answers.onNext(
              LeaseKeepAliveResponse.newBuilder()
                  .setID(request.getID())
                  .setTTL(secondsById.getOrDefault(request.getID(), 0L))
                  .build());
        }
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {
        answers.onCompleted();
      }
    };
  }
}
