package dev.trivet.files.sharing;

import dev.trivet.posix.HeldKeys;
import dev.trivet.proto.sharing.NameChange;
import dev.trivet.proto.sharing.PartlySeen;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The applied changes that this mount cannot acknowledge yet, and which later calls depend on them.
 * While the kernel has an outdated name, programs cannot reach what the name now leads to. So calls
 * wait if they change that name again, or that inode, or anything at all if paths can lead through
 * it. Not thread-safe.
 */
final class HeldChanges {
  /**
   * @param name null if the wait is not for a name, which holds up all later changes
   */
  private record Wait(long position, @Nullable NameChange name, BooleanSupplier isOver) {}

  /** By position. Bounded by the changes that the cluster lets wait for this mount. */
  private final Deque<Wait> waits = new ArrayDeque<>();

  /** Holds up a change and all later ones. */
  void holdAll(long position, BooleanSupplier isOver) {
    waits.add(new Wait(position, null, isOver));
  }

  /** Holds up a change of a name that the kernel has cached. */
  void hold(long position, NameChange name, BooleanSupplier isOver) {
    waits.add(new Wait(position, name, isOver));
  }

  /**
   * Must be called for each name that any mount changes. It is held too if the kernel still has it
   * from before an earlier change, or if it shared its lease with another name of its inode.
   */
  void observe(long position, NameChange name) {
    if (waits.isEmpty()) {
      return;
    }
    Predicate<NameChange> isRelated =
        earlier ->
            (earlier.getParent() == name.getParent() && earlier.getName().equals(name.getName()))
                || (name.getPreviousInode() != 0
                    && earlier.getPreviousInode() == name.getPreviousInode());
    List<BooleanSupplier> running =
        waits.stream()
            .filter(each -> each.name() != null && isRelated.test(each.name()))
            .map(Wait::isOver)
            .distinct()
            .filter(isOver -> !isOver.getAsBoolean())
            .toList();
    running.forEach(isOver -> hold(position, name, isOver));
  }

  /** The last of the applied changes that nothing holds up. */
  long acknowledgeable(long applied) {
    while (!waits.isEmpty() && waits.getFirst().isOver().getAsBoolean()) {
      waits.removeFirst();
    }
    return waits.isEmpty() ? applied : Math.min(applied, waits.getFirst().position() - 1);
  }

  /** How far only names hold up the applied changes. */
  PartlySeen partlySeen(long applied) {
    long position = applied;
    Set<Long> held = new TreeSet<>();
    for (Wait each : waits) {
      NameChange name = each.name();
      if (each.position() > position || each.isOver().getAsBoolean()) {
        continue;
      }
      if (name == null) {
        position = each.position() - 1;
      } else {
        held.add(HeldKeys.ofName(name.getParent(), name.getName()));
        if (name.getInode() != 0) {
          held.add(name.getIsRegularFile() ? name.getInode() : HeldKeys.ALL);
        }
      }
    }
    return HeldKeys.partlySeen(position, held);
  }
}
