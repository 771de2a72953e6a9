package dev.trivet.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.AbstractIterator;
import dev.trivet.client.Blobs;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.ListedVersion;
import dev.trivet.proto.blobs.Listing;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Iterates over a listing, with one page in memory. Not thread-safe. */
public final class ObjectListing extends AbstractIterator<ListedVersion> {
  /** The order of listings: by the keys' bytes in UTF-8, which differs from that of strings. */
  public static final Comparator<String> KEY_ORDER =
      Comparator.comparing(key -> key.getBytes(UTF_8), Arrays::compareUnsigned);

  private final Function<ListRequest, Listing> list;
  private final ListRequest.Builder request;
  private Iterator<ListedVersion> page = Collections.emptyIterator();
  private boolean hasMorePages = true;

  private ObjectListing(Function<ListRequest, Listing> list, String bucket, String prefix) {
    this.list = list;
    this.request = ListRequest.newBuilder().setBucket(bucket).setPrefix(prefix);
  }

  /** Current versions, by key. */
  public static ObjectListing current(Blobs blobs, String bucket, String prefix) {
    return new ObjectListing(blobs::listObjects, bucket, prefix);
  }

  /** Versions and delete markers, by key and then newest first. */
  public static ObjectListing versions(Blobs blobs, String bucket, String prefix) {
    return new ObjectListing(blobs::listVersions, bucket, prefix);
  }

  public static ObjectListing empty() {
    return new ObjectListing(_ -> Listing.getDefaultInstance(), "", "");
  }

  /** Requests smaller pages of versions, for a caller that needs only the first few. */
  public ObjectListing inPagesOf(int entries) {
    request.setLimit(entries);
    return this;
  }

  /** Whether an entry follows whose key sorts before this one. */
  public boolean isBefore(String key) {
    return hasNext() && KEY_ORDER.compare(peek().getKey(), key) < 0;
  }

  /** Whether the next entry has this key. */
  public boolean isAt(String key) {
    return hasNext() && peek().getKey().equals(key);
  }

  @Override
  protected @Nullable ListedVersion computeNext() {
    while (!page.hasNext() && hasMorePages) {
      Listing next = list.apply(request.build());
      request.setAfterKey(next.getNextKey()).setAfterId(next.getNextId());
      hasMorePages = next.getMore();
      page = next.getObjectsList().iterator();
    }
    return page.hasNext() ? page.next() : endOfData();
  }
}
