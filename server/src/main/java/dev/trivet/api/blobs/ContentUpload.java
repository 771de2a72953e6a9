package dev.trivet.api.blobs;

import com.google.protobuf.ByteString;
import dev.trivet.api.space.SpaceMonitor;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.blobs.Piece;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectCommands;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of an object or part as they arrive: kept in memory up to 64 KiB, beyond that written
 * to extents. Write them, compare {@link #digests}, then hand the upload to {@link ObjectWriter}.
 * Always close it; if it was not committed, that frees what it stored. Used by one thread.
 *
 * <p>Invariant: the received bytes are in {@code kept}, or in {@code finished} and {@code open}.
 */
public final class ContentUpload implements AutoCloseable {

  private final ExtentStorage extents;
  private final SpaceMonitor space;
  private final LongSupplier logTime;
  private final ContentDigests digests;
  private final int maxInlineBytes;
  private final List<Extent> finished = new ArrayList<>();
  private ByteString kept = ByteString.EMPTY;

  /**
   * The extent being written; null before the first. A full one is finished only when more bytes
   * arrive, because an idle sender times out only while it has an open extent.
   */
  private ExtentStorage.@Nullable Upload open;

  private long openBytes;

  /** From the first extent until the close, because a node cannot repeat the upload. */
  private ExtentStorage.@Nullable Hold epoch;

  /** Log time at the start of the first extent; 0 before it. */
  private long beganMillis;

  /** From here on, a command that refers to the extents may be applied at any time. */
  private boolean isCommitted;

  ContentUpload(
      ExtentStorage extents,
      SpaceMonitor space,
      LongSupplier logTime,
      ContentDigests digests,
      boolean mayInline) {
    this.extents = extents;
    this.space = space;
    this.logTime = logTime;
    this.digests = digests;
    this.maxInlineBytes = mayInline ? ObjectCommands.MAX_INLINE_BYTES : 0;
    requireSpace();
  }

  /** Appends bytes. Blocks while a majority of the nodes is slower than the caller. */
  public void write(ByteString bytes) {
    digests.update(bytes);
    if (digests.sizeBytes() <= maxInlineBytes) {
      kept = kept.concat(bytes);
      return;
    }
    requireSpace();
    try {
      store(kept);
      kept = ByteString.EMPTY;
      store(bytes);
    } catch (TrivetException e) {
      throw space.explain(e);
    }
  }

  /** The same for a buffer, which it consumes and which may be reused afterwards. */
  public void write(ByteBuffer bytes) {
    write(ByteString.copyFrom(bytes));
  }

  /** Whether this many more bytes would still be kept in memory. */
  public boolean staysInline(long moreBytes) {
    return digests.sizeBytes() + moreBytes <= maxInlineBytes;
  }

  /**
   * Makes the open extent durable and frees its upload slot, so that others need not wait for a
   * slow sender or for the command. A later write begins a new extent.
   */
  public void endExtent() {
    if (open == null) {
      return;
    }
    requireNotExpired();
    try {
      finished.add(open.finish());
    } catch (TrivetException e) {
      throw space.explain(e);
    }
    open.close();
    open = null;
  }

  public long sizeBytes() {
    return digests.sizeBytes();
  }

  /** Ends the content, and returns its size, MD5, SHA-256 and checksum as far as requested. */
  public Content digests() {
    return digests.finish();
  }

  /** Makes the bytes durable on a majority, and returns them for a command. */
  Content commit() {
    endExtent();
    isCommitted = true;
    Content.Builder content =
        digests().toBuilder()
            .setInline(kept)
            .setBeganMillis(finished.isEmpty() ? logTime.getAsLong() : beganMillis);
    for (Extent extent : finished) {
      content.addPieces(Piece.newBuilder().setExtent(extent).setLength(extent.getSizeBytes()));
    }
    return content.build();
  }

  /** Throws NO_SPACE if the disks are too full for objects. */
  public void requireSpace() {
    if (space.isAtSoftLimit()) {
      throw space.noSpace();
    }
  }

  private void store(ByteString bytes) {
    ByteString rest = bytes;
    while (!rest.isEmpty()) {
      ExtentStorage.Upload upload = withRoom();
      int size = (int) Math.min(rest.size(), upload.advisedBytes() - openBytes);
      upload.write(rest.substring(0, size));
      rest = rest.substring(size);
      openBytes += size;
    }
  }

  /** The extent that the next byte belongs to. */
  private ExtentStorage.Upload withRoom() {
    ExtentStorage.Upload last = open;
    if (last != null && openBytes < last.advisedBytes()) {
      return last;
    }
    if (epoch == null) {
      epoch = extents.holdEpoch();
    }
    ExtentStorage.Upload begun = last == null ? extents.begin() : after(last);
    open = begun;
    openBytes = 0;
    if (beganMillis == 0) {
      beganMillis = begun.beganMillis();
    }
    return begun;
  }

  private ExtentStorage.Upload after(ExtentStorage.Upload full) {
    requireNotExpired();
    try (full) {
      finished.add(full.finish());
      return full.next();
    }
  }

  /** Apply would reject it anyway, but only after all further bytes were stored. */
  private void requireNotExpired() {
    long ageMillis = logTime.getAsLong() - beganMillis;
    if (ageMillis > ObjectCommands.MAX_UPLOAD_AGE_MILLIS) {
      throw ErrorCode.UPLOAD_EXPIRED.exception(
          "the upload is incomplete after "
              + ageMillis / 1000
              + " s, the limit is "
              + ObjectCommands.MAX_UPLOAD_AGE_MILLIS / 1000);
    }
  }

  @Override
  public void close() {
    if (epoch != null) {
      epoch.close();
      epoch = null;
    }
    if (open != null) {
      open.close();
      open = null;
    }
    if (!isCommitted && !finished.isEmpty()) {
      // An object that was too large for the disks must not keep them full until the next sweep.
      extents.discard(finished.stream().map(extent -> ExtentId.of(extent.getId())).toList());
      finished.clear();
    }
  }
}
