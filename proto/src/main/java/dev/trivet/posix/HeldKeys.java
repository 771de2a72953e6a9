package dev.trivet.posix;

import com.google.protobuf.ByteString;
import dev.trivet.proto.sharing.PartlySeen;
import java.util.Collection;
import java.util.List;

/**
 * The keys of {@link PartlySeen}, which are part of the protocol. The key of an inode is its
 * number. Two things with the same key only make a call wait needlessly.
 */
public final class HeldKeys {
  /** Stands for every name and inode. */
  public static final long ALL = 0;

  private static final int MAX_KEYS = 128;
  private static final long FNV_PRIME = 0x100000001b3L;

  private HeldKeys() {}

  /** Negative, and so unlike the key of an inode. */
  public static long ofName(long parent, ByteString name) {
    long hash = parent * FNV_PRIME;
    for (int i = 0; i < name.size(); i++) {
      hash = (hash ^ Byte.toUnsignedInt(name.byteAt(i))) * FNV_PRIME;
    }
    return hash | Long.MIN_VALUE;
  }

  /** Has a bounded size: too many keys are replaced by {@link #ALL}. */
  public static PartlySeen partlySeen(long position, Collection<Long> held) {
    return PartlySeen.newBuilder()
        .setPosition(position)
        .addAllHeld(held.size() > MAX_KEYS ? List.of(ALL) : held)
        .build();
  }
}
