package dev.trivet.client;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.RangeResponse;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Function;

/**
 * Reads a query page by page, all at the revision of the first page, so concurrent writes are
 * invisible and no key is skipped or repeated. One page is in memory. Not thread-safe.
 *
 * <p>How many keys fit into a response depends on their values, so the page size shrinks when a
 * page is too large.
 *
 * <p>A listing that outlasts the retained history fails with COMPACTED.
 */
final class Listing implements Iterator<KeyValue> {
  private final Function<Query, RangeResponse> read;
  private final Query whole;
  private final long limit;
  private int pageSize;
  private Iterator<KeyValue> page;
  private KeyValue last = KeyValue.getDefaultInstance();
  private long revision;
  private long given;
  private boolean hasMore;

  /**
   * @param pageSize the maximum number of keys per request, at least 1
   */
  Listing(Function<Query, RangeResponse> read, Query whole, int pageSize) {
    if (pageSize < 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a page has " + pageSize + " keys; it must have at least 1");
    }
    if (!whole.isPageable()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("pagination needs ascending key order");
    }
    this.read = read;
    this.limit = whole.toRequest().getLimit();
    this.whole = whole;
    this.pageSize = pageSize;
    this.page = take(fetch(whole));
  }

  /** One page; fails with RESPONSE_TOO_LARGE only for a single key. */
  private RangeResponse fetch(Query rest) {
    while (true) {
      try {
        return read.apply(rest.page(pageSize));
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.RESPONSE_TOO_LARGE || pageSize == 1) {
          throw e;
        }
        pageSize /= 2;
      }
    }
  }

  private Iterator<KeyValue> take(RangeResponse response) {
    long requested = whole.toRequest().getRevision();
    revision = requested == 0 ? response.getHeader().getRevision() : requested;
    hasMore = response.getMore();
    return response.getKvsList().iterator();
  }

  @Override
  public boolean hasNext() {
    if (limit > 0 && given == limit) {
      return false;
    }
    if (!page.hasNext() && hasMore) {
      long atRevision = revision;
      page = take(fetch(whole.behind(last.getKey(), atRevision)));
      revision = atRevision;
    }
    return page.hasNext();
  }

  @Override
  public KeyValue next() {
    if (!hasNext()) {
      throw new NoSuchElementException("the listing is at its end");
    }
    last = page.next();
    given++;
    return last;
  }
}
