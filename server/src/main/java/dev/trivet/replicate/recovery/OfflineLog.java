package dev.trivet.replicate.recovery;

import dev.trivet.peer.Member;
import dev.trivet.proto.log.Batch;
import dev.trivet.replicate.log.EntryFormat;
import dev.trivet.replicate.ratis.HardStateFile;
import dev.trivet.replicate.ratis.MembersFile;
import dev.trivet.replicate.ratis.RaftFiles;
import dev.trivet.replicate.ratis.RaftPeers;
import dev.trivet.replicate.ratis.Segment;
import dev.trivet.replicate.snapshot.SnapshotDirectories;
import dev.trivet.state.StateMachine;
import dev.trivet.store.LogPosition;
import dev.trivet.store.Store;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/** Reads the Raft files of a stopped node without changing them, and creates those of a new one. */
public final class OfflineLog {
  private static final String CURRENT = "current";
  private static final String SNAPSHOTS = "sm";

  private final Path group;

  /**
   * What a replay found.
   *
   * @param last the last entry that was read
   * @param members of the newest configuration; empty if the log has none
   * @param damage why the log was not read to its end; empty if it was
   */
  public record Replay(LogPosition last, List<Member> members, String damage) {}

  public OfflineLog(Path dataDirectory, String clusterId) {
    this.group = RaftFiles.group(dataDirectory, clusterId);
  }

  /** The newest checkpoint of the store; null if there is none. */
  public @Nullable Path newestCheckpoint() throws IOException {
    List<SnapshotDirectories.Checkpoint> all = SnapshotDirectories.in(group.resolve(SNAPSHOTS));
    return all.isEmpty() ? null : all.getLast().directory();
  }

  /**
   * Applies every entry after the store's position, whether or not it is known to be committed: the
   * leader may have acknowledged any of them. Stops at the first gap or damage.
   */
  public Replay replayInto(StateMachine state) throws IOException {
    Reader reader = new Reader(state);
    reader.noteMembers(MembersFile.read(group.resolve(CURRENT)));
    Path log = group.resolve(CURRENT);
    List<Segment> segments = Files.isDirectory(log) ? Segment.in(log) : List.of();
    for (int i = 0; i < segments.size(); i++) {
      // Damage in a segment that the store covers does not matter.
      if (i + 1 == segments.size() || segments.get(i + 1).firstIndex() > reader.last.index() + 1) {
        reader.read(segments.get(i));
      }
    }
    return new Replay(reader.last, reader.members, reader.damage);
  }

  /** Creates an empty log that continues after the store's position, with the store as snapshot. */
  public void startFrom(Store store) throws IOException {
    LogPosition position = store.applied();
    HardStateFile.create(Files.createDirectories(group.resolve(CURRENT)), position.term());
    Path snapshots = Files.createDirectories(group.resolve(SNAPSHOTS));
    var _ = store.checkpoint(snapshots.resolve(SnapshotDirectories.nameOf(position)));
  }

  private static final class Reader {
    private final StateMachine state;
    private LogPosition last;
    private List<Member> members = List.of();
    private long membersIndex = -1;
    private String damage = "";

    Reader(StateMachine state) {
      this.state = state;
      this.last = state.store().applied();
    }

    void read(Segment segment) {
      if (!damage.isEmpty()) {
        return;
      }
      try {
        int _ = segment.read(this::accept);
      } catch (IOException e) {
        damage = String.valueOf(e.getMessage());
      }
    }

    private void accept(LogEntryProto entry) {
      if (entry.getIndex() <= last.index() || !damage.isEmpty()) {
        return;
      }
      if (entry.getIndex() != last.index() + 1 || entry.getTerm() < last.term()) {
        damage = "the next entry is %d of term %d".formatted(entry.getIndex(), entry.getTerm());
        return;
      }
      last = new LogPosition(entry.getTerm(), entry.getIndex());
      noteMembers(entry);
      if (entry.hasStateMachineLogEntry()) {
        Batch batch =
            EntryFormat.decode(entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
        var _ = state.apply(last, batch.getTimeMillis(), batch.getCommandsList());
      }
    }

    void noteMembers(LogEntryProto entry) {
      if (entry.hasConfigurationEntry() && entry.getIndex() >= membersIndex) {
        members = RaftPeers.membersOfBoth(entry.getConfigurationEntry());
        membersIndex = entry.getIndex();
      }
    }
  }
}
