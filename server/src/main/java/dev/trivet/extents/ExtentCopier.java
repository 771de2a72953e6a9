package dev.trivet.extents;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.io.ExtentDownload;
import dev.trivet.extents.placement.Placement;
import dev.trivet.peer.Member;
import dev.trivet.state.entry.ExtentId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/** Copies an extent to this node's disk from another node, or assembles it from damaged copies. */
public final class ExtentCopier {
  private final LocalExtents local;
  private final Placement placement;
  private final IntConsumer pace;
  private final PeerReads reads;
  private final Consumer<ExtentId> onLost;

  /**
   * @param onLost gets each extent for which all nodes responded and could not supply all bytes
   * @param pace gets the size of each frame that is copied, and may block
   */
  public ExtentCopier(
      LocalExtents local, Placement placement, Consumer<ExtentId> onLost, IntConsumer pace) {
    this.onLost = onLost;
    this.local = local;
    this.placement = placement;
    this.pace = pace;
    this.reads = new PeerReads(placement.network(), QuorumExtents.STALL);
  }

  /**
   * Reads a copy from an offset on, as far as it is intact, and returns the entire extent's CRC64.
   */
  @FunctionalInterface
  private interface Reading {
    long from(long offset, ExtentStorage.Sink sink);
  }

  /** A copy, intact or damaged, and the node that has it. */
  private record Source(String holder, Reading reading) {}

  /**
   * Copies from the first node with an intact copy. If there is none, combines the intact blocks of
   * all copies.
   *
   * @param size the size that the state records
   * @param logTime the current log time, so that the copy does not look older than it is
   * @throws TrivetException {@code EXTENT_UNAVAILABLE} if the nodes did not supply all bytes,
   *     {@code NO_SPACE}, {@code STOPPING}; {@code DATA_CORRUPT} if a retry would not supply them
   *     either
   */
  public void copy(ExtentId id, long size, long logTime) {
    // A copy that cannot be finished would only occupy free space for a while.
    local.space().requireRoom(size);
    List<Source> sources = new ArrayList<>();
    for (Member holder : placement.sources(id)) {
      sources.add(
          new Source(
              holder.name(), (offset, sink) -> reads.read(holder, id, offset, 0, paced(sink))));
    }
    for (Member holder : placement.sources(id)) {
      try (ExtentWriter writer = local.receive(id, logTime)) {
        complete(writer, size, download(holder, id, size, writer));
        return;
      } catch (TrivetException e) {
        requireOther(e);
      }
    }
    sources.add(
        new Source(
            placement.network().self().name(), (offset, sink) -> readHere(id, offset, sink)));
    try (ExtentWriter writer = local.receive(id, logTime)) {
      complete(writer, size, gather(id, sources, writer));
    }
  }

  /** Appends a node's entire copy, and returns its CRC64. */
  private long download(Member holder, ExtentId id, long size, ExtentWriter writer) {
    ExtentDownload download = new ExtentDownload(id.toByteString(), size, local.priority());
    boolean hasMore;
    do {
      long before = writer.size();
      hasMore =
          download.next(
              placement.network().frames(holder),
              local.copyBuffers(),
              QuorumExtents.STALL,
              writer::append);
      // Only now, so that a paced move holds no buffer that a repair needs.
      pace.accept(Math.toIntExact(writer.size() - before));
    } while (hasMore);
    return download.crc64();
  }

  private ExtentStorage.Sink paced(ExtentStorage.Sink sink) {
    return bytes -> {
      sink.accept(bytes);
      pace.accept(bytes.size());
    };
  }

  /** The recorded size may cover only a prefix of the extent, so the copy may be longer. */
  private static void complete(ExtentWriter writer, long size, long crc64) {
    writer.complete(Math.max(size, writer.size()), crc64);
  }

  /** Reads the local copy that was set aside. */
  private long readHere(ExtentId id, long offset, ExtentStorage.Sink sink) {
    return local.read(
        id,
        reader -> {
          reader.read(offset, reader.size() - offset, sink);
          return reader.crc64();
        });
  }

  /**
   * Reads from each copy, starting at the last bad block, for as long as there is progress.
   *
   * @return the CRC64 of the entire extent
   * @throws TrivetException {@code DATA_CORRUPT} if every node has sent all that it has and a part
   *     is still missing; an early retry would only copy the rest again
   */
  private long gather(ExtentId id, List<Source> sources, ExtentWriter writer) {
    List<String> failures = new ArrayList<>();
    boolean hasAllResponses;
    long before;
    do {
      before = writer.size();
      hasAllResponses = !placement.awaitsHolderOf(id);
      failures.clear();
      for (Source source : sources) {
        try {
          return source.reading().from(writer.size(), writer::append);
        } catch (TrivetException e) {
          if (writer.isBroken()) {
            throw e;
          }
          requireOther(e);
          hasAllResponses &=
              e.code() == ErrorCode.DATA_CORRUPT || e.code() == ErrorCode.EXTENT_UNAVAILABLE;
          failures.add(source.holder() + ": " + e.getMessage());
        }
      }
    } while (writer.size() > before);
    if (hasAllResponses) {
      onLost.accept(id);
    }
    ErrorCode code =
        hasAllResponses && writer.size() > 0
            ? ErrorCode.DATA_CORRUPT
            : ErrorCode.EXTENT_UNAVAILABLE;
    throw code.exception(
        "extent " + id + " could be copied from no node: " + String.join("; ", failures));
  }

  /** Rethrows a failure that another copy cannot fix. */
  private static void requireOther(TrivetException failure) {
    if (failure.code() == ErrorCode.NO_SPACE || failure.code() == ErrorCode.STOPPING) {
      throw failure;
    }
  }
}
