package dev.trivet.state.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.services.StackDrill;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * The last result of each stack's drill, beside the {@link ServerReports}. Needs feature level 11.
 */
public final class StackDrills {
  // The limits are part of the log's format.
  private static final int MAX_STACKS = 200;
  private static final int MAX_BYTES = 4 << 10;
  private static final char DRILL = 'd';

  private StackDrills() {}

  /** By the name of their stack. */
  public static List<StackDrill> all(Rows rows) {
    List<StackDrill> drills = new ArrayList<>();
    try (Cursor cursor =
        rows.scan(Table.SERVER_REPORT, new byte[] {DRILL}, new byte[] {DRILL + 1})) {
      while (cursor.next()) {
        drills.add(ServerReports.parse(StackDrill.parser(), cursor.value()));
      }
    }
    return drills;
  }

  /** The oldest result makes room for that of a further stack. */
  public static Outcome apply(EntryContext context, StackDrill drill) {
    if (!drill.getStack().matches("[\\w.-]{1,64}") || drill.getSerializedSize() > MAX_BYTES) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "a drill's result needs the name of a stack, and has at most 4 KiB");
    }
    context
        .rows()
        .put(
            Table.SERVER_REPORT,
            key(drill),
            drill.toBuilder().setEndedMillis(context.timeMillis()).build().toByteArray());
    List<StackDrill> others =
        all(context.rows()).stream()
            .filter(each -> !each.getStack().equals(drill.getStack()))
            .toList();
    if (others.size() >= MAX_STACKS) {
      context
          .rows()
          .delete(
              Table.SERVER_REPORT,
              key(Collections.min(others, Comparator.comparingLong(StackDrill::getEndedMillis))));
    }
    return Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();
  }

  private static byte[] key(StackDrill drill) {
    return (DRILL + drill.getStack()).getBytes(UTF_8);
  }
}
