package dev.trivet.state.objects;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.trivet.proto.erasure.ErasureCommand;
import dev.trivet.proto.erasure.ErasureRecord;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;

/** The last erasure that an operator has requested. The cleaner and the sweepers do its work. */
public final class Erasures {
  private static final byte[] KEY = "erasure".getBytes(US_ASCII);

  private Erasures() {}

  /** The default instance if there was none. */
  public static ErasureRecord last(Rows rows) {
    byte[] row = rows.get(Table.META, KEY);
    return row == null
        ? ErasureRecord.getDefaultInstance()
        : ObjectRows.decode(ErasureRecord.parser(), row);
  }

  public static boolean isRewriting(ErasureRecord erasure) {
    return erasure.getNumber() != 0 && erasure.getRewrittenMillis() == 0;
  }

  public static Outcome apply(EntryContext context, ErasureCommand command) {
    ErasureRecord last = last(context.rows());
    if (command.hasStart()) {
      // It takes over the work of one that has not finished.
      boolean withOverwritten =
          command.getStart().getWithOverwritten()
              || (isRewriting(last) && last.getWithOverwritten());
      store(
          context,
          ErasureRecord.newBuilder()
              .setNumber(last.getNumber() + 1)
              .setWithOverwritten(withOverwritten)
              .setRequestedMillis(context.timeMillis()));
    } else if (isRewriting(last) && command.getFinish().getNumber() == last.getNumber()) {
      store(
          context,
          last.toBuilder()
              .setRewrittenMillis(context.timeMillis())
              .setRewrittenExtents(command.getFinish().getRewrittenExtents())
              .setSkippedExtents(command.getFinish().getSkippedExtents()));
    }
    return Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();
  }

  private static void store(EntryContext context, ErasureRecord.Builder erasure) {
    context.rows().put(Table.META, KEY, erasure.build().toByteArray());
  }
}
