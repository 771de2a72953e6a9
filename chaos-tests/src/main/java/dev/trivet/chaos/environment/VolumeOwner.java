package dev.trivet.chaos.environment;

import java.io.IOException;

/** A workload that writes to a volume, and can check a copy of it that was made meanwhile. */
public interface VolumeOwner {
  /** The volume's name. */
  String volume();

  /** Waits for new acknowledged writes. A timeout becomes a finding of the workload. */
  void awaitProgress() throws InterruptedException;

  /** Writes slowly until the next {@link #awaitProgress}, to leave CPU time for other work. */
  void slowDown();

  /** Records what has been acknowledged so far. A copy that begins later must hold all of it. */
  CopyCheck expectCopy();

  /** The check of one copy. */
  @FunctionalInterface
  interface CopyCheck {
    /**
     * Mounts the copy, checks it and unmounts it. Violations become findings of the workload.
     *
     * @return what was checked, for the report
     */
    String verify(String copy) throws IOException, InterruptedException;
  }
}
