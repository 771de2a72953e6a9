package dev.trivet.chaos.fault;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.chaos.environment.Capability;
import dev.trivet.chaos.environment.JournalCounters;
import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Node;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.proto.journal.JournalAppend;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;

/**
 * Faults that blank one sector of a node's log or journal while a second node lags and the third is
 * paused. The first two must not go on without what the third still has. They run only when named,
 * because no node serves for a while.
 */
final class BlankSectors {
  private static final int SECTOR = 512;
  private static final long LAG_ENTRIES = 50;
  private static final long LAG_RECORDS = 20;
  private static final Duration LAG_LIMIT = Duration.ofSeconds(25);

  /** A journal's record: a marker, the payload's length and its CRC32C, in blocks of its own. */
  private static final int RECORD_HEADER = 16;

  private static final int RECORD_BLOCK = 4096;

  /** Earlier records are committed, so a replay would not miss them. */
  private static final int RECENT_RECORDS = 8;

  private record Sector(Path file, int position, ByteString content) {}

  private record JournalRecord(JournalAppend append, List<Sector> sectors) {}

  private record Cast(LocalNode lagging, LocalNode victim, List<LocalNode> rest) {
    static Cast of(FaultContext scene) {
      LocalNode lagging = scene.follower().local();
      LocalNode victim = scene.pick(scene.others(lagging)).local();
      List<LocalNode> rest = new ArrayList<>(scene.locals());
      rest.removeAll(List.of(lagging, victim));
      return new Cast(lagging, victim, rest);
    }

    /** Those that have what the lagging node lacks. */
    void stopTheOthers(FaultContext scene) throws IOException, InterruptedException {
      victim.kill();
      for (LocalNode each : rest) {
        scene.willUndo(each::resume);
        each.pause();
      }
    }
  }

  private BlankSectors() {}

  static FaultKind ofLog() {
    return FaultKind.of(
            "blank-log",
            "a sector of a node's log is blank, while another node lags and the third is paused",
            Set.of(Capability.PROCESSES, Capability.RESETS),
            BlankSectors::blankLog)
        .lasting(Duration.ZERO)
        .onlyWhenNamed();
  }

  static FaultKind ofJournal() {
    return FaultKind.of(
            "blank-journal",
            "the same in the journal of a database, whose mount is killed",
            BlankSectors::blankJournal)
        // Long enough for the two nodes to seal the journal and try to close it.
        .lasting(Duration.ofSeconds(6))
        .onlyWhenNamed();
  }

  private static InjectedFault blankLog(FaultContext scene)
      throws IOException, InterruptedException {
    Cast cast = Cast.of(scene);
    scene.willUndo(scene.network()::heal);
    // Unlike a cut, a reset leaves no entries on their way.
    for (Node other : scene.others(cast.lagging())) {
      scene.network().reset(other, cast.lagging());
      scene.network().reset(cast.lagging(), other);
    }
    boolean hasLag = rises(() -> DamageFaults.applied(cast.victim()), LAG_ENTRIES);
    cast.stopTheOthers(scene);
    scene.network().heal();
    return blankOne(scene, cast, hasLag, inLog(scene, cast.victim()));
  }

  /** The mounts die too, because they would commit the journal's entries themselves. */
  private static InjectedFault blankJournal(FaultContext scene)
      throws IOException, InterruptedException {
    List<ProcessHandle> mounts = scene.mounts();
    Cast cast = Cast.of(scene);
    // A mount would still reach a node that is only cut off from the others.
    cast.lagging().kill();
    boolean hasLag = rises(() -> appends(cast.victim()), LAG_RECORDS);
    mounts.forEach(ProcessHandle::destroyForcibly);
    cast.stopTheOthers(scene);
    cast.lagging().start();
    return blankOne(scene, cast, hasLag, inJournal(cast.victim()));
  }

  private static boolean rises(LongSupplier counter, long amount) throws InterruptedException {
    long before = counter.getAsLong();
    return Waiting.comes(LAG_LIMIT, () -> counter.getAsLong() > before + amount);
  }

  /** 0 if the node does not respond. */
  private static long appends(LocalNode node) {
    try {
      return JournalCounters.at(node.endpoint()).appends();
    } catch (IOException _) {
      return 0;
    }
  }

  /**
   * Starts the victim with one of the sectors blank. If it refuses, it gets the sector back
   * afterwards, which is much quicker than a new disk.
   */
  private static InjectedFault blankOne(
      FaultContext scene, Cast cast, boolean hasLag, List<Sector> sectors)
      throws IOException, InterruptedException {
    if (sectors.isEmpty()) {
      throw new IllegalStateException("no sector has such data");
    }
    LocalNode victim = cast.victim();
    Sector sector = scene.pick(sectors);
    write(sector, new byte[sector.content().size()]);
    long begin = victim.logBytes();
    victim.start();
    boolean isBack = DamageFaults.comesBack(victim);
    return InjectedFault.on(
        scene.locals(),
        () ->
            new Evidence(
                hasLag,
                "%s byte %d of %s; node %s; %s"
                    .formatted(
                        sector.file().getFileName(),
                        sector.position(),
                        victim.name(),
                        isBack ? "serves" : victim.isRunning() ? "does not serve" : "refuses",
                        Traces.first(victim, begin, DamageFaults.COMPLAINT))),
        () -> {
          for (LocalNode each : cast.rest()) {
            each.resume();
          }
          if (!isBack && !victim.isRunning()) {
            write(sector, sector.content().toByteArray());
            victim.start();
          }
        });
  }

  /** Of any one segment, open or closed. */
  private static List<Sector> inLog(FaultContext scene, LocalNode node) throws IOException {
    Path file = scene.pick(DamageFaults.matching(node.directory(), DamageFaults.LOG));
    byte[] bytes = Files.readAllBytes(file);
    return withData(file, bytes, 0, bytes.length);
  }

  /** Of the recent records but the last, whose damage equals a torn write. */
  private static List<Sector> inJournal(LocalNode node) throws IOException {
    List<JournalRecord> records = new ArrayList<>();
    for (Path file : DamageFaults.matching(node.directory(), "journal/segment-*")) {
      byte[] bytes = Files.readAllBytes(file);
      for (int start = 0; start + RECORD_BLOCK <= bytes.length; start += RECORD_BLOCK) {
        addIntactRecord(file, bytes, start, records);
      }
    }
    return records.stream()
        .sorted(
            Comparator.comparingLong((JournalRecord each) -> each.append().getEpoch())
                .thenComparingLong(each -> each.append().getFirst())
                .reversed())
        .skip(1)
        .limit(RECENT_RECORDS)
        .flatMap(each -> each.sectors().stream())
        .toList();
  }

  private static void addIntactRecord(
      Path file, byte[] bytes, int start, List<JournalRecord> records)
      throws InvalidProtocolBufferException {
    ByteBuffer segment = ByteBuffer.wrap(bytes);
    int length = segment.getInt(start + Long.BYTES);
    if (length <= 0 || length > bytes.length - start - RECORD_HEADER) {
      return;
    }
    ByteBuffer payload = segment.slice(start + RECORD_HEADER, length);
    CRC32C checksum = new CRC32C();
    checksum.update(payload.duplicate());
    if ((int) checksum.getValue() == segment.getInt(start + Long.BYTES + Integer.BYTES)) {
      records.add(
          new JournalRecord(
              JournalAppend.parseFrom(payload),
              withData(file, bytes, start, start + RECORD_HEADER + length)));
    }
  }

  private static List<Sector> withData(Path file, byte[] bytes, int start, int end) {
    List<Sector> sectors = new ArrayList<>();
    for (int at = start; at < end; at += SECTOR) {
      byte[] content = Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + SECTOR));
      if (!Arrays.equals(content, new byte[content.length])) {
        sectors.add(new Sector(file, at, ByteString.copyFrom(content)));
      }
    }
    return sectors;
  }

  private static void write(Sector sector, byte[] content) throws IOException {
    try (FileChannel channel = FileChannel.open(sector.file(), StandardOpenOption.WRITE)) {
      Damage.write(channel, sector.position(), content);
      channel.force(true);
    }
  }
}
