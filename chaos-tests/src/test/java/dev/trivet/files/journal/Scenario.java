package dev.trivet.files.queue;

import static dev.trivet.files.queue.Event.APPEND;
import static dev.trivet.files.queue.Event.APPLY;
import static dev.trivet.files.queue.Event.CHANGE_MEMBERS;
import static dev.trivet.files.queue.Event.CHECKPOINT;
import static dev.trivet.files.queue.Event.CRASH;
import static dev.trivet.files.queue.Event.DELAY;
import static dev.trivet.files.queue.Event.DROP;
import static dev.trivet.files.queue.Event.DUPLICATE;
import static dev.trivet.files.queue.Event.ELECT;
import static dev.trivet.files.queue.Event.END_SESSION;
import static dev.trivet.files.queue.Event.FAIL_SYNC;
import static dev.trivet.files.queue.Event.FENCE;
import static dev.trivet.files.queue.Event.LOSE_DATA;
import static dev.trivet.files.queue.Event.MOVE;
import static dev.trivet.files.queue.Event.NEW_MOUNT;
import static dev.trivet.files.queue.Event.OUTAGE;
import static dev.trivet.files.queue.Event.PASS_TIME;
import static dev.trivet.files.queue.Event.RECOVER;
import static dev.trivet.files.queue.Event.SEAL;
import static dev.trivet.files.queue.Event.SWEEP;
import static dev.trivet.files.queue.Event.TIMEOUT;
import static dev.trivet.files.queue.Event.TRIM;
import static dev.trivet.files.queue.Event.UPLOAD;
import static dev.trivet.files.queue.Event.VOLUME_COMMAND;
import static dev.trivet.files.queue.Event.WRITE;

import com.google.common.collect.ImmutableList;

/**
 * A bound for an exhaustive search: the number of voters, and the events that may occur, in any
 * order and on any node. One entry is already written at the start, and every state is followed by
 * a recovery.
 */
public enum Scenario implements Runnable {
  SEAL_RACES_APPENDS(3, APPEND, APPEND, SEAL, RECOVER, DELAY),
  CHECKPOINT_RACES_REPLAY(3, WRITE, APPEND, CHECKPOINT, SEAL, RECOVER),
  RESTART_AFTER_SEAL(3, APPEND, APPEND, SEAL, RECOVER, CRASH),
  POWER_CUT(3, APPEND, APPEND, APPEND, FAIL_SYNC, CRASH, CRASH),
  LAGGING_FOLLOWER(3, WRITE, APPEND, APPEND, CHECKPOINT, APPLY, TRIM),
  LOST_MESSAGE(3, APPEND, APPEND, APPEND, DROP, TIMEOUT, DUPLICATE),
  LOST_DATA(3, APPEND, APPEND, SEAL, RECOVER, LOSE_DATA),
  DEPOSED_LEADER(2, APPEND, SEAL, RECOVER, RECOVER, ELECT),
  LATE_COMMAND(1, WRITE, APPEND, SEAL, RECOVER, RECOVER, CHECKPOINT, DUPLICATE),
  SNAPSHOT(1, APPEND, VOLUME_COMMAND, VOLUME_COMMAND, RECOVER, RECOVER, CHECKPOINT, END_SESSION),
  TAKEOVER(1, APPEND, END_SESSION, RECOVER, RECOVER, NEW_MOUNT, CHECKPOINT, CHECKPOINT),
  MEMBERSHIP(2, CHANGE_MEMBERS, CHANGE_MEMBERS, RECOVER, PASS_TIME, CHECKPOINT),
  LONG_OUTAGE(2, UPLOAD, WRITE, APPEND, APPEND, OUTAGE, SWEEP),
  OLD_UPLOAD(1, UPLOAD, OUTAGE, SEAL, RECOVER, CHECKPOINT, WRITE, APPEND, SWEEP),
  FENCED_UPLOAD(1, UPLOAD, MOVE, FENCE, FENCE, RECOVER, CHECKPOINT, WRITE, APPEND);

  final int voters;
  final ImmutableList<Event> events;

  Scenario(int voters, Event... events) {
    this.voters = voters;
    this.events = ImmutableList.copyOf(events);
  }

  /** Throws an {@link AssertionError} with a shortest trace if an invariant can be violated. */
  @Override
  public void run() {
    var _ = new Explorer(voters, events).search();
  }
}
