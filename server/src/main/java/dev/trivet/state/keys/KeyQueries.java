package dev.trivet.state.keys;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RangeResponse;
import dev.trivet.state.entry.Counter;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import dev.trivet.store.Table;
import java.util.function.Consumer;

/** Reads keys from a view or an uncommitted batch. */
public final class KeyQueries {
  private KeyQueries() {}

  /**
   * A range of keys, now or at an older revision. The header has the revision of these rows.
   *
   * @param maxBytes the limit for keys, values and their metadata together
   * @throws dev.trivet.errors.TrivetException {@code COMPACTED}, {@code FUTURE_REVISION}, {@code
   *     RESPONSE_TOO_LARGE} or {@code RESTORING}
   */
  public static RangeResponse range(Rows rows, RangeRequest request, long maxBytes) {
    long now = Counter.readableRevision(rows);
    RangeResponseBuilder reply = new RangeResponseBuilder(request, maxBytes);
    walk(rows, request, now, reply);
    return reply.response(now);
  }

  /**
   * Streams the same response in chunks, passing each on before the next is read. The last chunk
   * has the header and the {@code more} flag.
   *
   * @throws dev.trivet.errors.TrivetException {@code COMPACTED}, {@code FUTURE_REVISION}, {@code
   *     RESTORING}, or {@code UNIMPLEMENTED} for a request that needs all keys to be read first
   */
  public static void stream(
      Rows rows, RangeRequest request, int chunkBytes, Consumer<RangeResponse> target) {
    RangeChunks.requireStreamable(request);
    long now = Counter.readableRevision(rows);
    RangeChunks chunks = new RangeChunks(request, chunkBytes, target);
    walk(rows, request, now, chunks);
    chunks.end(now);
  }

  /** Throws FUTURE_REVISION or COMPACTED when the request's revision is not there. */
  static void requireReadable(Rows rows, RangeRequest request, long now) {
    if (request.getRevision() > now) {
      throw ErrorCode.FUTURE_REVISION.exception();
    }
    if (request.getRevision() > 0 && request.getRevision() < Counter.COMPACTED_REVISION.in(rows)) {
      throw ErrorCode.COMPACTED.exception();
    }
    if (request.getRevision() < now && RevisionGaps.isLost(rows, request.getRevision())) {
      throw ErrorCode.COMPACTED.exception();
    }
  }

  private static void walk(Rows rows, RangeRequest request, long now, KeyWalk.Visitor visitor) {
    requireReadable(rows, request, now);
    long at = request.getRevision();
    KeyRange range = KeyRange.of(request.getKey(), request.getRangeEnd());
    if (range.isEmpty()) {
      return;
    }
    boolean isBackward = RangeResponseBuilder.isBackward(request);
    if (at > 0 && at < now) {
      KeyWalk.past(rows, range, at, isBackward, visitor);
    } else {
      KeyWalk.current(rows, range, isBackward, visitor);
    }
  }

  static TrivetException responseAbove(long maxBytes) {
    return ErrorCode.RESPONSE_TOO_LARGE.exception(
        "the answer would have more than "
            + Math.max(0, maxBytes)
            + " bytes: "
            + ErrorCode.RESPONSE_TOO_LARGE.nextStep());
  }

  /** Whether compacted history is still to be removed. */
  public static boolean hasCompactionBacklog(Rows rows) {
    return Compaction.isDue(rows);
  }

  /** An estimate of the disk space of the versions that were written after a revision. */
  public static long historyBytes(Store store, long afterRevision) {
    return store.fileBytes(
        Table.VERSION,
        KeyTables.revisionsFrom(afterRevision + 1),
        KeyTables.revisionsFrom(Long.MAX_VALUE));
  }
}
