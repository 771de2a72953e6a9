package dev.trivet.installer.restore;

import dev.trivet.proto.definitions.SavedSwarm;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A state that has been found for a {@link Source}.
 *
 * @param kind never {@code EITHER}
 * @param name a snapshot's name or a backup's full ID; for the trash, that of its {@link
 *     StackRecord}, if any
 * @param services the stack's at that time; null if they were not saved, or no stack is wanted
 */
public record SavedState(
    Source.Kind kind,
    String name,
    Instant time,
    List<String> volumes,
    @Nullable SavedSwarm services) {
  /** Such as "the snapshot good". */
  public String describe() {
    return switch (kind) {
      case PRESENT -> "the present state";
      case SNAPSHOT -> "the snapshot " + name;
      case BACKUP -> "the backup " + name;
      case TRASH -> "the trash";
      case EITHER -> throw new IllegalStateException("no state was chosen");
    };
  }
}
