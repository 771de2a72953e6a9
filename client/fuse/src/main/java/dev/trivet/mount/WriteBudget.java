package dev.trivet.mount;

import dev.trivet.files.MountState;
import dev.trivet.files.content.WriteMemory;

/** Limits the memory of unstored data across all mounts that share this budget. Thread-safe. */
public final class WriteBudget {
  private final WriteMemory memory;

  private WriteBudget(WriteMemory memory) {
    this.memory = memory;
  }

  /** For all mounts of this process together: a part of its heap. */
  public static WriteBudget ofHeap() {
    return new WriteBudget(WriteMemory.ofHeap());
  }

  MountState.Settings settings() {
    return MountState.Settings.of(memory);
  }
}
