package dev.trivet.node.recovery;

import dev.trivet.api.scrub.StoredData;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.LocalExtents;
import dev.trivet.journal.OfflineReplay;
import dev.trivet.journal.SegmentFiles;
import dev.trivet.node.bootstrap.DataDirectory;
import dev.trivet.node.bootstrap.Identity;
import dev.trivet.node.bootstrap.IdentityFile;
import dev.trivet.node.bootstrap.InitialMember.Addresses;
import dev.trivet.node.generation.GenerationFile;
import dev.trivet.peer.Member;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.recovery.GenerationRecord;
import dev.trivet.proto.recovery.RecoveryReport;
import dev.trivet.proto.scrub.AffectedData;
import dev.trivet.replicate.recovery.OfflineLog;
import dev.trivet.state.StateMachine;
import dev.trivet.state.backup.CounterBump;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.state.volumes.SessionCommands;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.Directories;
import dev.trivet.store.LogPosition;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.StoreException;
import dev.trivet.store.StoreOptions;
import dev.trivet.store.Table;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;

/**
 * Turns a stopped member's data directory into the only member of a new cluster.
 *
 * <p>{@link #prepare} builds the new store and log next to the old ones, and reports what they
 * lack. Only {@link #commit} changes what the node starts from. The cluster id and the incarnation
 * are new, so the former members can neither vote here nor join.
 */
public final class Recovery implements AutoCloseable {
  private static final int MAX_AFFECTED = 10_000;
  private static final int PAGE = 1_000;
  private static final int CONNECT_MILLIS = 1_000;

  private final DataDirectory lock;
  private final Path directory;
  private final Identity former;
  private final Identity next;
  private final Path staged;
  private final RecoveryReport.Builder report = RecoveryReport.newBuilder();

  private Recovery(DataDirectory lock, Identity former, Addresses addresses) {
    this.lock = lock;
    this.directory = lock.path();
    this.former = former;
    Member old = former.self();
    Member self = successor(old, addresses);
    this.next = new Identity(self, newId(), List.of(self), true);
    this.staged = StagedParts.directory(directory, next.clusterId());
    report.setMember(old.name()).setFormerClusterId(former.clusterId());
    report.setRaftAddress(addresses.raft()).setPeerAddress(addresses.peer());
    report.setClientAddress(addresses.client());
  }

  /** A new incarnation of a member. */
  static Member successor(Member old, Addresses addresses) {
    return new Member(
        old.name(),
        newId(),
        addresses.raft(),
        addresses.peer(),
        addresses.client(),
        Member.Role.VOTER);
  }

  private static String newId() {
    return "%016x".formatted(new SecureRandom().nextLong() | 1);
  }

  /**
   * Locks a data directory and prepares its recovery.
   *
   * @param revisionBump how many more revisions of the keys to skip
   * @throws TrivetException DATA_FOREIGN if the directory is in use or no member's; DATA_CORRUPT if
   *     no state can be read from it
   */
  public static Recovery prepare(Path directory, long revisionBump) throws IOException {
    return prepare(directory, revisionBump, UnaryOperator.identity());
  }

  /**
   * The same, for a directory that has moved to another server.
   *
   * @param move gives the member's new addresses for its former ones
   */
  public static Recovery prepare(Path directory, long revisionBump, UnaryOperator<Addresses> move)
      throws IOException {
    IdentityFile file = new IdentityFile(directory);
    if (!file.exists() || !file.read().isComplete()) {
      throw ErrorCode.DATA_FOREIGN.exception(
          directory + " is not the data directory of a cluster member");
    }
    DataDirectory lock = DataDirectory.open(directory);
    Recovery recovery = null;
    try {
      Identity former = file.read();
      Member old = former.self();
      Addresses addresses =
          move.apply(new Addresses(old.raftAddress(), old.peerAddress(), old.clientAddress()));
      recovery = new Recovery(lock, former, addresses);
      recovery.stage(revisionBump);
      return recovery;
    } catch (IOException | RuntimeException e) {
      try (Closeable _ = recovery == null ? lock::close : recovery::close) {
        throw e;
      }
    }
  }

  /** What the recovery keeps and loses. It names the new cluster once that is committed. */
  public RecoveryReport report() {
    return report.build();
  }

  /** Makes the recovery final. */
  public void commit() throws IOException {
    new IdentityFile(directory).write(next);
    report.setClusterId(next.clusterId());
  }

  /** Puts the new parts in place if they were committed, or else discards them, and unlocks. */
  @Override
  public void close() throws IOException {
    try (lock) {
      StagedParts.settle(directory, new IdentityFile(directory).read().clusterId());
    }
  }

  private void stage(long revisionBump) throws IOException {
    StagedParts.settle(directory, former.clusterId());
    Files.createDirectories(staged);
    requireSameOwner(directory, staged);
    OfflineLog log = new OfflineLog(directory, former.clusterId());
    Path parent = Files.exists(directory.resolve(StagedParts.EXTENTS)) ? directory : staged;
    try (LocalExtents extents = LocalExtents.open(parent.resolve(StagedParts.EXTENTS));
        Store store = openCopy(log);
        SegmentFiles segments = SegmentFiles.open(directory, former.self().id(), () -> false)) {
      StateMachine state = new StateMachine(store, extents);
      OfflineLog.Replay replay = log.replayInto(state);
      describe(replay);
      warnOfJournals(store);
      LogPosition last =
          OfflineReplay.closeAll(
              state, replay.last(), segments, former.self().name(), extents::isHere);
      conclude(store, last, revisionBump);
      findMissing(store, extents);
      new OfflineLog(staged, next.clusterId()).startFrom(store);
    }
    stageGeneration();
    Directories.syncTree(staged.resolve("..").normalize());
    Directories.sync(directory);
  }

  /** The node could not write files that root has created for it. */
  static void requireSameOwner(Path directory, Path created) throws IOException {
    UserPrincipal owner = Files.getOwner(directory.resolve(IdentityFile.NAME));
    if (!owner.equals(Files.getOwner(created))) {
      throw ErrorCode.DATA_FOREIGN.exception(
          "the files in %s belong to user %s: run this command as that user"
              .formatted(directory, owner.getName()));
    }
  }

  /** Opens a copy of the store, or of the newest checkpoint if that is newer or the only one. */
  private Store openCopy(OfflineLog log) throws IOException {
    Path copy = staged.resolve(StagedParts.STORE);
    Path best = null;
    long bestIndex = -1;
    for (Path source :
        Arrays.asList(directory.resolve(StagedParts.STORE), log.newestCheckpoint())) {
      long index = source == null ? -1 : intactIndex(source, copy);
      if (index > bestIndex) {
        best = source;
        bestIndex = index;
      }
    }
    if (best != null) {
      Directories.linkTree(best, copy);
    }
    return Store.open(copy, StoreOptions.DEFAULT);
  }

  /** The last entry in a store, or -1 if the store is damaged or holds half an entry. */
  private long intactIndex(Path source, Path scratch) throws IOException {
    String damage;
    try {
      Directories.linkTree(source, scratch);
      try (Store store = Store.open(scratch, StoreOptions.DEFAULT);
          ReadView view = store.view()) {
        if (!store.isConsistent()) {
          return -1;
        }
        if (ReadView.matchesStateHash(view)) {
          return store.applied().index();
        }
        damage = "its rows do not match its state hash";
      }
    } catch (NoSuchFileException e) {
      damage = e.getFile() + " does not exist";
    } catch (StoreException e) {
      damage = e.getMessage();
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.DATA_CORRUPT) {
        throw e;
      }
      damage = e.getMessage();
    } finally {
      Directories.deleteTree(scratch);
    }
    report.addWarnings(source + " is damaged and is not used: " + damage);
    return -1;
  }

  private void describe(OfflineLog.Replay replay) {
    if (replay.last().index() < 0) {
      throw ErrorCode.DATA_CORRUPT.exception(
          "%s has neither an intact store nor a log that starts at the first entry: restore a backup"
              .formatted(directory));
    }
    report.setLastIndex(replay.last().index()).setLastTerm(replay.last().term());
    if (!replay.damage().isEmpty()) {
      report.addWarnings(
          "the log cannot be read after entry %d, and the rest is dropped: %s"
              .formatted(replay.last().index(), replay.damage()));
    }
    for (Member member : replay.members().isEmpty() ? former.founders() : replay.members()) {
      if (member.id() != former.self().id()) {
        report.addFormerMembers(member.name());
        if (isListening(member.peerAddress())) {
          report.addWarnings(
              "a process is listening at %s, the address of %s. If that member still has its data,"
                      .formatted(member.peerAddress(), member.name())
                  + " do not recover: start this node instead");
        }
      }
    }
  }

  private void warnOfJournals(Store store) {
    try (ReadView view = store.view()) {
      for (long volumeId :
          Journals.unclosed(view).stream().map(JournalRecord::getVolumeId).distinct().toList()) {
        report.addWarnings(
            "volume %s was being written, and lacks any fsyncs that had reached only the other members"
                .formatted(Objects.requireNonNull(VolumeQueries.volume(view, volumeId)).getName()));
      }
    }
  }

  private static boolean isListening(String address) {
    int colon = address.lastIndexOf(':');
    try (Socket socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(
              address.substring(0, colon), Integer.parseInt(address.substring(colon + 1))),
          CONNECT_MILLIS);
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /**
   * Writes one more entry, which exists only in the snapshot. It fences every mount, whose cache
   * may hold changes that were lost.
   */
  private void conclude(Store store, LogPosition last, long revisionBump) {
    LogPosition position = new LogPosition(last.term() + 1, last.index() + 1);
    Batch rows = store.begin();
    EntryContext context = new EntryContext(rows, position, 0);
    List<Long> sessions = new ArrayList<>();
    try (Cursor cursor = rows.scan(Table.SESSION, new byte[0], null)) {
      while (cursor.next()) {
        sessions.add(ByteBuffer.wrap(cursor.key()).getLong());
      }
    }
    sessions.forEach(session -> SessionCommands.expire(context, session));
    report
        .setEndedSessions(sessions.size())
        .setLastWriteMillis(context.timeMillis())
        .setRevision(context.get(Counter.REVISION));
    // No other member applies this entry, so it needs no feature level and may read the clock.
    long nowMillis = System.currentTimeMillis();
    CounterBump.skipObjectNumbers(context, context.get(Counter.OBJECT_VERSION), nowMillis);
    // A standby skips revisions when it is promoted, and an unfinished restore when it ends.
    if (!StandbyState.isActive(rows) && report.getRevision() != 0) {
      CounterBump.skipRevisions(context, revisionBump, nowMillis);
    } else if (revisionBump > 0) {
      report.addWarnings(
          "the revision was not raised, because a standby or an unfinished restore keeps that of its backup");
    }
    store.commit(rows, position);
  }

  private void findMissing(Store store, LocalExtents extents) {
    try (ReadView view = store.view()) {
      report.setHasLayout(Layout.exists(view));
      if (report.getHasLayout()) {
        report.addWarnings(
            "the extents are spread over the members, so others may have the missing ones. Do not empty their data directories: prepare each with 'trivet cluster recover --rejoin'");
      }
      List<ExtentId> page = ObjectQueries.referencedExtents(view, null, PAGE);
      while (!page.isEmpty()) {
        long missing = page.stream().filter(id -> !extents.isHere(id)).count();
        report.setMissingExtents(report.getMissingExtents() + missing);
        page = ObjectQueries.referencedExtents(view, page.getLast(), PAGE);
      }
      if (report.getMissingExtents() > 0) {
        StoredData.forEachUser(view, id -> !extents.isHere(id), this::noteLost);
      }
    }
  }

  private void noteLost(AffectedData.Builder data) {
    report.setAffectedTotal(report.getAffectedTotal() + 1);
    if (report.getAffectedCount() < MAX_AFFECTED) {
      report.addAffected(data.setIsLost(!report.getHasLayout()));
    }
  }

  /** The former cluster's id lets this node stop its former members when they call. */
  private void stageGeneration() throws IOException {
    GenerationRecord old = GenerationRecord.getDefaultInstance();
    try {
      old = new GenerationFile(directory).read();
    } catch (TrivetException e) {
      report.addWarnings("ignored: " + e.getMessage());
    }
    if (!old.getOutdatedReason().isEmpty()) {
      report.addWarnings(
          "another node may have newer data. This one was stopped because "
              + old.getOutdatedReason());
    }
    new GenerationFile(staged)
        .write(
            GenerationRecord.newBuilder()
                .setIncarnation(next.self().incarnation())
                .addAllFormerClusterIds(old.getFormerClusterIdsList())
                .addFormerClusterIds(former.clusterId())
                .build());
  }
}
