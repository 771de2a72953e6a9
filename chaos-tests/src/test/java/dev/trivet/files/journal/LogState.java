package dev.trivet.files.queue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.journal.AppliedJournals;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.StateMachine;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.store.LogPosition;
import dev.trivet.store.MemoryDisk;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The real state machine's rows after some committed commands. The rows never change, and each
 * command's result is cached, so going back to an earlier state is free.
 */
final class LogState {
  private static final Path CHECKPOINT = Path.of("state");

  record Result(LogState state, Outcome outcome) {}

  private record Input(Command command, long elapsedMillis) {}

  final AppliedJournals journals;
  final long hash;
  private final Store store;
  private final MemoryDisk.Content rows;
  final long millis;
  private final Map<Input, Result> results = new HashMap<>();
  private final Map<String, String> contents = new HashMap<>();

  private LogState(MemoryDisk disk, Store store, long millis) {
    store.flush();
    this.store = store;
    this.rows = disk.flushed();
    this.millis = millis;
    this.hash = store.stateHash();
    try (ReadView view = store.view()) {
      this.journals = AppliedJournals.in(view);
    }
  }

  /** Has a mounted volume with an empty file, and a snapshot of that. */
  static LogState initial() {
    MemoryDisk disk = new MemoryDisk();
    LogState state = new LogState(disk, disk.open(), 1_000);
    for (Command command : ModelCommands.SETUP) {
      state = state.accept(command);
    }
    return state;
  }

  LogState accept(Command command) {
    Result result = apply(command, 0);
    assertThat(result.outcome().getRefusal().getMessage()).isEmpty();
    return result.state();
  }

  /** The result has this state if the command changes no row. */
  Result apply(Command command, long elapsedMillis) {
    return results.computeIfAbsent(new Input(command, elapsedMillis), this::compute);
  }

  private Result compute(Input input) {
    MemoryDisk disk = new MemoryDisk();
    disk.receive(CHECKPOINT, rows);
    Store copy = disk.open();
    copy.replaceWith(CHECKPOINT);
    LogPosition last = store.applied();
    LogPosition next =
        new LogPosition(
            Math.max(1, last.term()) + (input.command().hasTakeLeadership() ? 1 : 0),
            last.index() + 1);
    long now = millis + input.elapsedMillis();
    Outcome outcome =
        new StateMachine(copy, _ -> true)
            .apply(next, now, List.of(input.command()))
            .outcomes()
            .getFirst();
    return new Result(copy.stateHash() == hash ? this : new LogState(disk, copy, now), outcome);
  }

  <T> T read(Function<Rows, T> query) {
    try (ReadView view = store.view()) {
      return query.apply(view);
    }
  }

  /** The journal, unless it is closed. */
  @Nullable JournalRecord unclosed() {
    return journals.unclosed().isEmpty() ? null : journals.unclosed().values().iterator().next();
  }

  /** The file's content in a volume or snapshot. Each byte of an extent equals its offset. */
  String content(String volume) {
    return contents.computeIfAbsent(volume, _ -> content(volume, ModelCommands.FILE));
  }

  String content(String volume, long inode) {
    byte[] bytes = new byte[(int) attributes(volume, inode).getSizeBytes()];
    try (ReadView view = store.view()) {
      VolumeView files = VolumeView.named(view, volume);
      for (Slice slice :
          VolumeQueries.slices(
              files.rows(), files.id(), inode, 0, Long.MAX_VALUE, Integer.MAX_VALUE)) {
        if (slice.hasExtent()) {
          bytes[(int) slice.getOffset()] = (byte) slice.getExtent().getOffset();
        } else {
          slice.getInline().copyTo(bytes, (int) slice.getOffset());
        }
      }
    }
    return new String(bytes, ISO_8859_1);
  }

  Attributes attributes(String volume, long inode) {
    try (ReadView view = store.view()) {
      VolumeView files = VolumeView.named(view, volume);
      return VolumeQueries.attributes(files.rows(), files.id(), inode);
    }
  }
}
