package dev.trivet.files.queue;

/** The kinds of steps. A {@link Scenario} limits how often each occurs. */
enum Event {
  /** Continues what another step began, such as a delivery. Not limited. */
  CONTINUE,
  WRITE,
  /** A mount uploads the extent that its next entry names. */
  UPLOAD,
  APPEND,
  CHECKPOINT,
  /** A leader begins a step of a replay. */
  RECOVER,
  SEAL,
  /** A snapshot, clone, rollback or deletion. */
  VOLUME_COMMAND,
  END_SESSION,
  /** Another process mounts the volume or resumes the session. */
  NEW_MOUNT,
  PASS_TIME,
  /** Two hours pass, which is longer than an unreferenced extent is kept. */
  OUTAGE,
  /** A node unlinks the orphans that have expired. */
  SWEEP,
  /** A move begins, which raises the layout's epoch. */
  MOVE,
  FENCE,
  /** A node applies one more entry of the Raft log. */
  APPLY,
  TRIM,
  DELAY,
  DROP,
  DUPLICATE,
  TIMEOUT,
  FAIL_SYNC,
  CRASH,
  /** A node loses a segment or its disk. */
  LOSE_DATA,
  ELECT,
  CHANGE_MEMBERS
}
