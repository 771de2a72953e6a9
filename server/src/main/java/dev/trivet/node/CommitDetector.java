package dev.trivet.node;

import dev.trivet.api.frames.FrameHandler;
import dev.trivet.extents.io.CommitPriority;
import dev.trivet.proto.log.Outcome;
import dev.trivet.replicate.AppliedListener;
import dev.trivet.state.Applied;
import dev.trivet.state.entry.Change;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.Set;

/** Reports the small writes of clients, through the log or a journal, to {@link CommitPriority}. */
final class CommitDetector implements AppliedListener {
  private static final Set<Outcome.KindCase> CLIENT_WRITES =
      EnumSet.of(
          Outcome.KindCase.MUTATE,
          Outcome.KindCase.PUT,
          Outcome.KindCase.DELETE_RANGE,
          Outcome.KindCase.TXN,
          Outcome.KindCase.MANIFEST,
          Outcome.KindCase.OBJECT);

  private final CommitPriority priority;

  CommitDetector(CommitPriority priority) {
    this.priority = priority;
  }

  /** Ignores entries that add extents, or a bulk copy would give way to its own commands. */
  @Override
  public void onApplied(Applied applied) {
    for (Change change : applied.changes()) {
      if (change instanceof Change.ExtentReferenced) {
        return;
      }
    }
    for (Outcome outcome : applied.outcomes()) {
      if (CLIENT_WRITES.contains(outcome.getKindCase())) {
        priority.noteCommit();
        return;
      }
    }
  }

  @Override
  public void onRestored() {}

  /** Reports each request that a handler accepts. */
  FrameHandler around(FrameHandler appends) {
    return call -> {
      ByteBuffer response = appends.handle(call);
      priority.noteCommit();
      return response;
    };
  }
}
