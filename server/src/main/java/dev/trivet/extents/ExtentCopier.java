package dev.trivet.extents;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.state.entry.ExtentId;
import java.util.ArrayList;
import java.util.List;

/** Copies an extent to this node's disk: from another's, or put together from damaged copies. */
final class ExtentCopier {
  private final LocalExtents local;
  private final PeerNetwork network;
  private final PeerReads reads;

  ExtentCopier(LocalExtents local, PeerNetwork network) {
    this.local = local;
    this.network = network;
    this.reads = new PeerReads(network, QuorumExtents.STALL);
  }

  /** Hands a copy out from an offset on, as far as it is good; tells the whole extent's CRC64. */
  @FunctionalInterface
  private interface Reading {
    long from(long offset, ExtentStorage.Sink sink);
  }

  /** A copy, whole or damaged, and the node that has it. */
  private record Source(String holder, Reading reading) {}

  /**
   * Copies, from the first node that has it whole; where none has, each gives what is good.
   *
   * @param size that the state tells
   * @param logTime of now: the copy must not look older than it is
   * @throws TrivetException {@code EXTENT_UNAVAILABLE} when the nodes did not give all of it,
   *     {@code NO_SPACE}, {@code STOPPING}; {@code DATA_CORRUPT} when they will not either
   */
  void copy(ExtentId id, long size, long logTime) {
    // A copy that cannot be finished would only take the free space from others for a while.
    local.space().requireRoom(size);
    List<Source> sources = new ArrayList<>();
    List<Member> others = network.others();
    for (int i = 0; i < others.size(); i++) {
      Member holder = others.get((int) ((id.low() >>> 1) % others.size() + i) % others.size());
      sources.add(
          new Source(holder.name(), (offset, sink) -> reads.read(holder, id, offset, 0, sink)));
    }
    for (Source source : sources) {
      try (ExtentWriter writer = local.receive(id, logTime)) {
        complete(writer, size, source.reading().from(0, writer::append));
        return;
      } catch (TrivetException e) {
        requireOther(e);
      }
    }
    sources.add(new Source(network.self().name(), (offset, sink) -> readHere(id, offset, sink)));
    try (ExtentWriter writer = local.receive(id, logTime)) {
      complete(writer, size, gather(id, sources, writer));
    }
  }

  /** Who named the extent may have named its beginning alone: there may be more of it. */
  private static void complete(ExtentWriter writer, long size, long crc64) {
    writer.complete(Math.max(size, writer.size()), crc64);
  }

  /** From the copy that was set aside. */
  private long readHere(ExtentId id, long offset, ExtentStorage.Sink sink) {
    return local.read(
        id,
        reader -> {
          reader.read(offset, reader.size() - offset, sink);
          return reader.crc64();
        });
  }

  /**
   * Goes on from copy to copy, each time from the bad block on, as long as there is progress.
   *
   * @return CRC64 of the whole extent
   * @throws TrivetException {@code DATA_CORRUPT} when every node has told all that it has, and a
   *     part is not among it: to ask again soon would only copy the rest again
   */
  private static long gather(ExtentId id, List<Source> sources, ExtentWriter writer) {
    List<String> failures = new ArrayList<>();
    boolean hasAllAnswered;
    long before;
    do {
      before = writer.size();
      hasAllAnswered = true;
      failures.clear();
      for (Source source : sources) {
        try {
          return source.reading().from(writer.size(), writer::append);
        } catch (TrivetException e) {
          if (writer.isBroken()) {
            throw e;
          }
          requireOther(e);
          hasAllAnswered &=
              e.code() == ErrorCode.DATA_CORRUPT || e.code() == ErrorCode.EXTENT_UNAVAILABLE;
          failures.add(source.holder() + ": " + e.getMessage());
        }
      }
    } while (writer.size() > before);
    ErrorCode code =
        hasAllAnswered && writer.size() > 0 ? ErrorCode.DATA_CORRUPT : ErrorCode.EXTENT_UNAVAILABLE;
    throw code.exception(
        "extent " + id + " could be copied from no node: " + String.join("; ", failures));
  }

  /** Throws on what another copy would not help against. */
  private static void requireOther(TrivetException failure) {
    if (failure.code() == ErrorCode.NO_SPACE || failure.code() == ErrorCode.STOPPING) {
      throw failure;
    }
  }
}
