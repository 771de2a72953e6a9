package dev.trivet.files.queue;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.threads.Threads;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that commits a queue's entries in order. It completes the commands of the {@link
 * CommandWindow}, and sends all others itself, one at a time.
 *
 * <p>If the small payloads of a batch add up to more than fits inline, they are uploaded as one
 * shared extent while the previous batch is being committed. This only saves work for the cluster:
 * if a caller already waits, or the upload is slow or fails, they are sent inline instead. An
 * upload is not abandoned for a later caller, because an unused extent stays on the disks for an
 * hour.
 */
final class ChangeSender implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(ChangeSender.class);
  private static final Duration SHARED_UPLOAD_LIMIT = Duration.ofMillis(500);
  private static final Duration STALL_BACKOFF = Duration.ofMillis(500);

  /**
   * @param upload of its small payloads; null if they are not shared
   */
  private record Batch(
      MergedEntries merged, @Nullable CompletableFuture<WriteExtentResponse> upload) {
    boolean isEmpty() {
      return merged.entries().isEmpty();
    }
  }

  private final ChangeQueue queue;
  private final CommitTarget target;
  private final CommandWindow window;

  /** Null if the queue is never replicated. */
  private final @Nullable Checkpoints checkpoints;

  /** Limits shared uploads, including those that are no longer waited for. */
  private final Semaphore uploadPermits = new Semaphore(2);

  private boolean isStalled;

  /** The last entry that is committed or rejected. */
  private long finished;

  ChangeSender(ChangeQueue queue, CommitTarget target, @Nullable Checkpoints checkpoints) {
    this.window = new CommandWindow(queue, target, checkpoints);
    this.checkpoints = checkpoints;
    this.queue = queue;
    this.target = target;
  }

  CommandWindow window() {
    return window;
  }

  @Override
  public void run() {
    RuntimeException cause = new IllegalStateException("the queue's thread ended");
    try {
      sendUntilClosed();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      cause = e;
    } finally {
      if (queue.committedSequence() < queue.lastSequence()) {
        target.fence(cause);
      }
      queue.fail(ErrorCode.SESSION_EXPIRED.exception("the mount is fenced", cause), true);
    }
  }

  private void sendUntilClosed() throws InterruptedException {
    while (queue.awaitWork()) {
      window.sendUrgent();
      CommandWindow.Sent oldest = window.oldestOrClose();
      if (oldest == null) {
        sendDueBatches();
        window.reopen();
      } else {
        complete(oldest);
      }
    }
  }

  private void complete(CommandWindow.Sent sent) throws InterruptedException {
    List<QueuedChange> entries = sent.command().entries();
    try {
      if (sent.results() != null) {
        sent.command().committed(sent.results().get());
      }
    } catch (TrivetException rejection) {
      List<QueuedChange> later = window.closeAfterRejection();
      recover(entries, rejection);
      for (Deque<QueuedChange> rest = new ArrayDeque<>(later); !rest.isEmpty(); ) {
        send(new MergedEntries(Batches.removeFirst(rest)));
      }
      window.reopen();
      return;
    }
    isStalled = false;
    window.removeOldest();
    finish(entries.getLast());
  }

  private void sendDueBatches() throws InterruptedException {
    Batch batch = prepare(queue.poll());
    while (!batch.isEmpty()) {
      useSharedExtent(batch);
      // Without an upload to overlap, it is better to let the next batch grow.
      Batch next = prepare(batch.upload() == null ? List.of() : queue.poll());
      send(batch.merged());
      batch = next;
    }
  }

  private Batch prepare(List<QueuedChange> entries) {
    MergedEntries merged = new MergedEntries(entries);
    if (merged.inlineBytes() <= Payload.INLINE_BYTES
        || queue.isUrgent()
        || !uploadPermits.tryAcquire()) {
      return new Batch(merged, null);
    }
    return new Batch(
        merged,
        CompletableFuture.supplyAsync(
            () -> upload(merged.smallPayloads()), task -> Threads.start("queue-upload", task)));
  }

  private WriteExtentResponse upload(List<Payload> payloads) {
    try {
      return target.upload(payloads.stream().flatMap(each -> each.buffers().stream()).toList());
    } finally {
      uploadPermits.release();
    }
  }

  private static void useSharedExtent(Batch batch) throws InterruptedException {
    CompletableFuture<WriteExtentResponse> upload = batch.upload();
    if (upload == null) {
      return;
    }
    try {
      WriteExtentResponse extent = upload.get(SHARED_UPLOAD_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
      long offset = 0;
      for (Payload payload : batch.merged().smallPayloads()) {
        payload.setExtent(extent, offset);
        offset += payload.sizeBytes();
      }
    } catch (ExecutionException | TimeoutException _) {
      // The payloads stay inline.
    }
  }

  /**
   * A shared extent is used only if the batch is one command: a first part could release it for
   * good.
   */
  private void send(MergedEntries batch) throws InterruptedException {
    for (List<QueuedChange> rest = unfinished(batch.entries());
        !rest.isEmpty();
        rest = unfinished(rest)) {
      boolean isWhole = rest.size() == batch.entries().size() && Batches.fitsCommand(batch);
      MergedEntries command = isWhole ? batch : new MergedEntries(Batches.firstCommand(rest));
      try {
        commit(command);
      } catch (TrivetException rejection) {
        recover(command.entries(), rejection);
      }
    }
  }

  /** The entries that neither this thread nor the leader's replay has committed. */
  private List<QueuedChange> unfinished(List<QueuedChange> entries) {
    List<QueuedChange> rest = entries.stream().filter(entry -> entry.sequence > finished).toList();
    int replayed = checkpoints == null ? 0 : checkpoints.adoptReplayed(rest);
    if (replayed > 0) {
      finish(rest.get(replayed - 1));
    }
    return rest.subList(replayed, rest.size());
  }

  private void finish(QueuedChange last) {
    finished = last.sequence;
    queue.advanceTo(finished);
  }

  /** Nothing of a rejected command was applied. Finds the entry that caused the rejection. */
  private void recover(List<QueuedChange> command, TrivetException rejection)
      throws InterruptedException {
    if (rejection.code() == ErrorCode.SESSION_EXPIRED) {
      throw rejection;
    }
    if (command.size() == 1) {
      retryAlone(command.getFirst(), rejection);
      return;
    }
    int half = command.size() / 2;
    send(new MergedEntries(command.subList(0, half)));
    send(new MergedEntries(command.subList(half, command.size())));
  }

  private void retryAlone(QueuedChange entry, TrivetException first) throws InterruptedException {
    TrivetException rejection = first;
    boolean isExpired = false;
    while (true) {
      if (rejection.code() == ErrorCode.UPLOAD_EXPIRED) {
        isExpired = true;
      } else if (entry.decision != null && rejection.code() != ErrorCode.SESSION_EXPIRED) {
        entry.decision.completeExceptionally(rejection);
        finish(entry);
        return;
      } else {
        stall(rejection);
      }
      try {
        if (isExpired && entry.payload != null) {
          entry.payload.replaceExtent(target);
          isExpired = false;
        }
        commit(new MergedEntries(List.of(entry)));
        return;
      } catch (TrivetException e) {
        rejection = e;
      }
    }
  }

  /** Backs off if waiting can help; otherwise throws the rejection. */
  private void stall(TrivetException rejection) throws InterruptedException {
    ErrorCode code = rejection.code();
    if (code != ErrorCode.NO_SPACE && code != ErrorCode.QUOTA_EXCEEDED) {
      throw rejection;
    }
    if (!isStalled) {
      isStalled = true;
      LOG.warn("no space for accepted changes; retrying, and rejecting new ones", rejection);
    }
    queue.fail(rejection, false);
    Thread.sleep(STALL_BACKOFF);
  }

  /** Does nothing if it turns out that the leader has replayed some of the entries. */
  private void commit(MergedEntries command) {
    QueuedChange last = command.entries().getLast();
    List<Operation> operations = command.operations();
    if (!operations.isEmpty()) {
      long began = command.uploadBeganMillis();
      List<OperationResult> results =
          checkpoints == null
              ? target.commit(operations, began)
              : checkpoints.commit(operations, began, last.sequence);
      if (results == null) {
        return;
      }
      command.committed(results);
    }
    isStalled = false;
    finish(last);
  }
}
