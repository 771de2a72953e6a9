package dev.trivet.mount.shared;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.mount.journal.Futures;
import dev.trivet.mount.journal.Journal;
import dev.trivet.mount.journal.JournalEntry;
import dev.trivet.mount.journal.JournalTarget;
import dev.trivet.mount.journal.Payload;
import dev.trivet.posix.Modes;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Has the cluster decide changes. Concurrent ones share a command. When a method returns, the cache
 * shows the change, or the reason for its rejection. Thread-safe.
 */
final class Committer implements AutoCloseable {
  private static final Duration QUOTA_RETRY = Duration.ofMillis(200);

  private final SharedSession session;
  private final ChangeFollower follower;
  private final FileTable files;
  private final Clock clock;
  private final JournalTarget target = new Target();
  private final Journal journal;
  private volatile long lastPosition;

  Committer(SharedSession session, ChangeFollower follower, FileTable files, Clock clock) {
    this.session = session;
    this.follower = follower;
    this.files = files;
    this.clock = clock;
    this.journal = Journal.start(target, Duration.ZERO);
  }

  /** The time for a change, in nanoseconds since the epoch. */
  long now() {
    Instant now = clock.instant();
    return now.getEpochSecond() * 1_000_000_000L + now.getNano();
  }

  /** The position of this mount's last change that the others must acknowledge. */
  long lastPosition() {
    return lastPosition;
  }

  /** Commits a change, and waits until the other mounts have seen it. */
  OperationResult publish(Operation.Builder operation) {
    OperationResult result = commit(operation);
    awaitSeen();
    return result;
  }

  /** Waits until the other mounts have seen all that this one has committed. */
  void awaitSeen() {
    follower.awaitSeenByOthers(lastPosition);
  }

  OperationResult commit(Operation.Builder operation) {
    return commit(List.of(operation.setTimeNanos(now()).build()), null);
  }

  /**
   * Commits operations atomically and returns the result of the first.
   *
   * @param payload the data of the first operation, if that is a write
   */
  OperationResult commit(List<Operation> operations, @Nullable Payload payload) {
    if (payload != null && !payload.fitsInline()) {
      payload.upload(target);
    }
    long began = System.nanoTime();
    while (true) {
      try {
        return Futures.join(journal.propose(operations, payload, JournalEntry.Listener.NONE));
      } catch (TrivetException rejection) {
        if (rejection.code() == ErrorCode.SESSION_EXPIRED) {
          throw rejection;
        }
        follower.catchUp();
        // A file that was just unlinked counts against the quota until all mounts release it.
        if (rejection.code() != ErrorCode.QUOTA_EXCEEDED || !files.isReleasingAt(began)) {
          throw rejection;
        }
        LockSupport.parkNanos(QUOTA_RETRY.toNanos());
      }
    }
  }

  @Override
  public void close() {
    journal.close();
  }

  private static List<Long> newDirectories(List<Operation> operations, MutateResponse response) {
    List<Long> made = new ArrayList<>();
    for (int i = 0; i < operations.size(); i++) {
      Attributes result = response.getResults(i).getAttributes();
      if (operations.get(i).hasMakeNode() && Modes.isDirectory(result)) {
        made.add(result.getInode());
      }
    }
    return made;
  }

  private final class Target implements JournalTarget {
    @Override
    public List<OperationResult> commit(List<Operation> operations, long uploadBeganMillis) {
      MutateResponse response = session.mutate(operations, uploadBeganMillis);
      try {
        follower.applyOwn(
            response.getOwnChange(), response.getLogIndex(), newDirectories(operations, response));
      } catch (TrivetException e) {
        // The journal must not take this for a rejection.
        session.fence(e);
        throw ErrorCode.SESSION_EXPIRED.exception("the mount is fenced", e);
      }
      if (!response.getOwnChange().getIsPrivate()) {
        lastPosition = response.getOwnChange().getChange().getPosition();
      }
      return response.getResultsList();
    }

    @Override
    public WriteExtentResponse upload(List<ByteBuffer> content) {
      return session.upload(content);
    }

    @Override
    public void fence(RuntimeException cause) {
      session.fence(cause);
    }

    @Override
    public boolean isClosing() {
      return session.isOver();
    }
  }
}
