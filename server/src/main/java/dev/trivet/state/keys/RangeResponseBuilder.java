package dev.trivet.state.keys;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RangeRequest.SortOrder;
import dev.trivet.proto.etcd.RangeRequest.SortTarget;
import dev.trivet.proto.etcd.RangeResponse;
import dev.trivet.proto.etcd.ResponseHeader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Builds the response to a range request. It counts every key and retains those that pass the
 * filters, up to the limit. If keys arrive in the requested order, these are the first ones;
 * otherwise they are the first in that order among the keys seen so far.
 */
final class RangeResponseBuilder implements KeyWalk.Visitor {
  private final RangeRequest request;
  private final long maxBytes;
  private final boolean isInOrder;
  private final boolean needsValues;
  private final boolean hasCount;

  /** Used if keys do not arrive in the requested order; its head is the last key in that order. */
  private final PriorityQueue<Kept> worstFirst;

  private final List<KeyValue> kept = new ArrayList<>();
  private long count;
  private long passed;
  private long bytes;

  /**
   * @param at the arrival position, which breaks ties
   */
  private record Kept(KeyValue kv, long at) {}

  RangeResponseBuilder(RangeRequest request, long maxBytes) {
    this.request = request;
    this.maxBytes = maxBytes;
    this.isInOrder = request.getSortTarget() == SortTarget.KEY;
    this.needsValues = !request.getKeysOnly() || request.getSortTarget() == SortTarget.VALUE;
    this.hasCount = !request.getWithoutCount() || request.getCountOnly();
    this.worstFirst = new PriorityQueue<>(order().reversed());
  }

  /** Whether keys should come from the last to the first. */
  static boolean isBackward(RangeRequest request) {
    return request.getSortTarget() == SortTarget.KEY && request.getSortOrder() == SortOrder.DESCEND;
  }

  @Override
  public boolean wantsVersions() {
    // One key beyond the limit shows that there are more.
    return !request.getCountOnly()
        && (!isInOrder || request.getLimit() <= 0 || passed <= request.getLimit());
  }

  @Override
  public boolean isDone() {
    return !hasCount && !wantsVersions();
  }

  @Override
  public void count() {
    count++;
  }

  @Override
  public void version(byte[] key, KeyRow version) {
    count++;
    if (!passes(request, version)) {
      return;
    }
    passed++;
    boolean isFull = request.getLimit() > 0 && passed > request.getLimit();
    if (isInOrder) {
      if (!isFull) {
        keep(version.toKeyValue(ByteString.copyFrom(key), needsValues));
      }
      return;
    }
    KeyValue kv = version.toKeyValue(ByteString.copyFrom(key), needsValues);
    worstFirst.add(new Kept(kv, passed));
    bytes += kv.getSerializedSize();
    if (isFull) {
      bytes -= worstFirst.remove().kv().getSerializedSize();
    }
    requireRoom();
  }

  private void keep(KeyValue kv) {
    kept.add(kv);
    bytes += kv.getSerializedSize();
    requireRoom();
  }

  private void requireRoom() {
    if (bytes > maxBytes) {
      throw KeyQueries.responseAbove(maxBytes);
    }
  }

  RangeResponse response(long revision) {
    worstFirst.stream().sorted(order()).map(Kept::kv).forEach(kept::add);
    RangeResponse.Builder response =
        RangeResponse.newBuilder()
            .setHeader(ResponseHeader.newBuilder().setRevision(revision))
            .setCount(hasCount ? count : 0)
            .setMore(kept.size() < passed);
    for (KeyValue kv : kept) {
      boolean isToBeCut = request.getKeysOnly() && !kv.getValue().isEmpty();
      response.addKvs(isToBeCut ? kv.toBuilder().clearValue().build() : kv);
    }
    return response.build();
  }

  /** Whether a version is within the bounds that a request sets to revisions; 0 is no bound. */
  private static boolean passes(RangeRequest request, KeyRow version) {
    return isWithin(version.mod(), request.getMinModRevision(), request.getMaxModRevision())
        && isWithin(
            version.create(), request.getMinCreateRevision(), request.getMaxCreateRevision());
  }

  private static boolean isWithin(long revision, long min, long max) {
    return (min == 0 || revision >= min) && (max == 0 || revision <= max);
  }

  private Comparator<Kept> order() {
    Comparator<Kept> order =
        switch (request.getSortTarget()) {
          case KEY -> (_, _) -> 0;
          case VERSION -> Comparator.comparingLong(each -> each.kv().getVersion());
          case CREATE -> Comparator.comparingLong(each -> each.kv().getCreateRevision());
          case MOD -> Comparator.comparingLong(each -> each.kv().getModRevision());
          case VALUE ->
              (a, b) ->
                  Arrays.compareUnsigned(
                      a.kv().getValue().toByteArray(), b.kv().getValue().toByteArray());
          case UNRECOGNIZED -> throw ErrorCode.INVALID_SORT_OPTION.exception();
        };
    return (request.getSortOrder() == SortOrder.DESCEND ? order.reversed() : order)
        .thenComparingLong(Kept::at);
  }
}
