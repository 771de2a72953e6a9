package dev.trivet.state.volumes.sharing;

import com.google.protobuf.ByteString;
import dev.trivet.proto.sharing.DelegationBlock;
import dev.trivet.proto.sharing.DelegationIndex;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Which session owns or was offered each inode number of a volume. It caches rows for one command
 * or one view; changes take effect with {@link #save}.
 *
 * <p>A row has the bitmaps of 1,024 numbers, and each session has an index of its rows. Unlike a
 * list of ranges, this never grows when a number is returned, so a return cannot exceed a limit.
 *
 * <p>Invariants: a number is in at most one bitmap; a session's index lists exactly the blocks in
 * which it has a bit, and at most {@link #MAX_BLOCKS}.
 */
public final class DelegationTable {
  /** For each session. Bounds the work of a return, and at the end of a session. */
  public static final int MAX_BLOCKS = 1024;

  private static final int BLOCK_BITS = 10;
  private static final int BLOCK_SIZE = 1 << BLOCK_BITS;

  // The byte between the volume and the number in a key.
  private static final byte BLOCK = 0;
  private static final byte INDEX = 1;

  /**
   * The session that has an inode.
   *
   * @param isOwner false if the inode is only in its offer
   */
  public record Holder(long sessionId, boolean isOwner) {}

  private record Share(BitSet owned, BitSet offered) {}

  private record Index(NavigableSet<Long> blocks, NavigableSet<Long> offerBlocks) {}

  private final Rows rows;
  private final long volume;

  /** By block and session. */
  private final Map<Long, Map<Long, Share>> blocks = new TreeMap<>();

  private final Map<Long, Index> indexes = new TreeMap<>();
  private final Set<Long> changedBlocks = new TreeSet<>();
  private final Set<Long> changedIndexes = new TreeSet<>();

  public DelegationTable(Rows rows, long volume) {
    this.rows = rows;
    this.volume = volume;
  }

  /** Null if the number is free. */
  public @Nullable Holder holder(long inode) {
    for (Map.Entry<Long, Share> share : block(blockOf(inode)).entrySet()) {
      boolean isOwner = share.getValue().owned().get(bitOf(inode));
      if (isOwner || share.getValue().offered().get(bitOf(inode))) {
        return new Holder(share.getKey(), isOwner);
      }
    }
    return null;
  }

  boolean holdsAny(long sessionId) {
    return !index(sessionId).blocks().isEmpty();
  }

  /** Whether a session may get the numbers from start to before end. */
  boolean hasRoom(long sessionId, long start, long end) {
    Set<Long> held = index(sessionId).blocks();
    long added =
        LongStream.rangeClosed(blockOf(start), blockOf(end - 1))
            .filter(block -> !held.contains(block))
            .count();
    return held.size() + added <= MAX_BLOCKS;
  }

  /** The numbers must be free. */
  void grant(long sessionId, long start, long end) {
    for (long block = blockOf(start); block <= blockOf(end - 1); block++) {
      BitSet bits = bitsIn(block, start, end);
      change(sessionId, block, share -> share.owned().or(bits));
    }
  }

  /** Frees the numbers that a session owns or has offered in a range, which must not be empty. */
  void release(long sessionId, long start, long end) {
    for (long block :
        List.copyOf(index(sessionId).blocks().subSet(blockOf(start), blockOf(end - 1) + 1))) {
      BitSet bits = bitsIn(block, start, end);
      change(
          sessionId,
          block,
          share -> {
            share.owned().andNot(bits);
            share.offered().andNot(bits);
          });
    }
  }

  /** Adds a free number to a session's offer, or takes a number out of it. */
  void setOffered(long sessionId, long inode, boolean isOffered) {
    change(sessionId, blockOf(inode), share -> share.offered().set(bitOf(inode), isOffered));
  }

  /** Frees the numbers of a session's offer, and returns them in ascending order. */
  List<Long> withdrawOffer(long sessionId) {
    List<Long> inodes = new ArrayList<>();
    for (long block : List.copyOf(index(sessionId).offerBlocks())) {
      change(
          sessionId,
          block,
          share -> {
            share.offered().stream().forEach(bit -> inodes.add((block << BLOCK_BITS) + bit));
            share.offered().clear();
          });
    }
    return inodes;
  }

  private void change(long sessionId, long block, Consumer<Share> change) {
    Share share =
        block(block).computeIfAbsent(sessionId, _ -> new Share(new BitSet(), new BitSet()));
    change.accept(share);
    changedBlocks.add(block);
    boolean isOffered = !share.offered().isEmpty();
    boolean isHeld = isOffered || !share.owned().isEmpty();
    if (!isHeld) {
      block(block).remove(sessionId);
    }
    setListed(sessionId, index(sessionId).blocks(), block, isHeld);
    setListed(sessionId, index(sessionId).offerBlocks(), block, isOffered);
  }

  private void setListed(long sessionId, Set<Long> list, long block, boolean isListed) {
    if (isListed ? list.add(block) : list.remove(block)) {
      changedIndexes.add(sessionId);
    }
  }

  void save(EntryContext context) {
    for (long block : changedBlocks) {
      DelegationBlock.Builder row = DelegationBlock.newBuilder();
      block(block)
          .forEach((sessionId, share) ->
              row.addSharesBuilder()
                  .setSessionId(sessionId)
                  .setOwned(ByteString.copyFrom(share.owned().toByteArray()))
                  .setOffered(ByteString.copyFrom(share.offered().toByteArray())));
      write(context, key(BLOCK, block), row.build().toByteArray());
    }
    for (long sessionId : changedIndexes) {
      Index index = index(sessionId);
      DelegationIndex.Builder row =
          DelegationIndex.newBuilder()
              .addAllBlocks(index.blocks())
              .addAllOfferBlocks(index.offerBlocks());
      write(context, key(INDEX, sessionId), row.build().toByteArray());
    }
    changedBlocks.clear();
    changedIndexes.clear();
  }

  private static void write(EntryContext context, byte[] key, byte[] row) {
    if (row.length == 0) {
      context.rows().delete(Table.DELEGATION, key);
    } else {
      context.rows().put(Table.DELEGATION, key, row);
    }
  }

  private Map<Long, Share> block(long number) {
    return blocks.computeIfAbsent(number, this::readBlock);
  }

  private Map<Long, Share> readBlock(long number) {
    DelegationBlock row =
        SharingRows.find(rows, Table.DELEGATION, key(BLOCK, number), DelegationBlock.parser());
    Map<Long, Share> shares = new TreeMap<>();
    if (row != null) {
      for (DelegationBlock.Share share : row.getSharesList()) {
        shares.put(
            share.getSessionId(), new Share(bitmap(share.getOwned()), bitmap(share.getOffered())));
      }
    }
    return shares;
  }

  private static BitSet bitmap(ByteString bytes) {
    return BitSet.valueOf(bytes.asReadOnlyByteBuffer());
  }

  private Index index(long sessionId) {
    return indexes.computeIfAbsent(sessionId, this::readIndex);
  }

  private Index readIndex(long sessionId) {
    DelegationIndex row =
        Objects.requireNonNullElse(
            SharingRows.find(
                rows, Table.DELEGATION, key(INDEX, sessionId), DelegationIndex.parser()),
            DelegationIndex.getDefaultInstance());
    return new Index(new TreeSet<>(row.getBlocksList()), new TreeSet<>(row.getOfferBlocksList()));
  }

  private static BitSet bitsIn(long block, long start, long end) {
    long first = block << BLOCK_BITS;
    BitSet bits = new BitSet();
    bits.set(Math.clamp(start - first, 0, BLOCK_SIZE), Math.clamp(end - first, 0, BLOCK_SIZE));
    return bits;
  }

  private static long blockOf(long inode) {
    return inode >>> BLOCK_BITS;
  }

  private static int bitOf(long inode) {
    return (int) (inode & (BLOCK_SIZE - 1));
  }

  private byte[] key(byte kind, long number) {
    return ByteBuffer.allocate(17).putLong(volume).put(kind).putLong(number).array();
  }
}
