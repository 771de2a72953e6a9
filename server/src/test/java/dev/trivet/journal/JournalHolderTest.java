package dev.trivet.journal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.journal.JournalRecord.State;
import dev.trivet.proto.journal.JournalTail;
import dev.trivet.state.journals.Journals;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A holder on real segment files. Each journal has the same number as its volume and session. */
@Tag("slow")
final class JournalHolderTest {
  private static final long MEMBER = 7;
  private static final int BLOCK = RecordFormat.BLOCK_BYTES;
  private static final JournalTail END = JournalTail.newBuilder().setIsEnd(true).build();
  private static final JournalTail UNKNOWN = JournalTail.getDefaultInstance();
  private static final String LARGE = "x".repeat(600 << 10);

  private static final String GOLDEN_MANIFEST =
      "545249565345474d000000010000001609070000000000000011efcdab89674523011801200181d032f5";
  private static final String GOLDEN_RECORD =
      "0123456789abcdef0000000e9bdd098808011001180120012a01612a0162";

  private final Path directory;
  private final Map<Long, JournalRecord> journals = new HashMap<>();
  private long lastEpoch;
  private boolean hasRoom = true;
  private SegmentFiles files;
  private JournalHolder holder;

  JournalHolderTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    boot();
    holder.start();
    set(1, State.OPEN, 0);
  }

  @AfterEach
  void close() throws IOException {
    files.close();
  }

  @Test
  void overlappingAppendsAreReportedOnceAfterARestart() throws IOException {
    append(1, 1, "a", "b");
    append(1, 2, "b", "c");

    restart();

    assertThat(tail(1, 0)).isEqualTo(entries("a", "b", "c"));
    assertThat(tail(1, 1)).isEqualTo(entries("b", "c"));
    assertThat(tail(1, 3)).isEqualTo(END);
  }

  @Test
  void aWipeOverwritesRecordsOnlyOnceTheyAreApplied() throws IOException {
    append(1, 1, "old record");
    holder.beginWipe();
    append(1, 2, "new record");

    assertThat(holder.wipe()).isFalse();
    assertThat(Files.readString(segment(), ISO_8859_1)).contains("old record");
    set(1, State.OPEN, 1);
    holder.trim();
    assertThat(holder.wipe()).isTrue();

    assertThat(Files.readAllBytes(segment())).containsOnly(0);
    restart();
    assertThat(tail(1, 1)).isEqualTo(entries("new record"));
  }

  @Test
  void aSegmentThatIsUsedAgainDuringAWipeIsWipedFirst() throws IOException {
    append(1, 1, "a");
    append(1, 2, "old record");
    holder.beginWipe();
    set(1, State.OPEN, 2);

    append(1, 3, "new record");

    assertThat(holder.wipe()).isTrue();
    assertThat(Files.readString(segment(), ISO_8859_1))
        .contains("new record")
        .doesNotContain("old record");
  }

  @Test
  void aGapIsRejectedUnlessItIsApplied() throws IOException {
    assertRejected(ErrorCode.PRECONDITION_FAILED, () -> append(1, 3, "c"));

    set(1, State.OPEN, 2);
    append(1, 3, "c");

    assertThat(tail(1, 2)).isEqualTo(entries("c"));
  }

  @Test
  void aCommittedGapIsAcceptedBeforeItIsAppliedAndIsNotTakenForTheEnd() throws IOException {
    holder.append(request(1, 3, "c").setFollowsCommit(true).build());

    restart();

    assertThat(tail(1, 0)).isEqualTo(UNKNOWN);
    assertThat(tail(1, 2)).isEqualTo(entries("c"));
  }

  @Test
  void recordsFoundAtTheStartDoNotCountAsSynced() throws IOException {
    append(1, 1, "a");

    restart();

    assertRejected(ErrorCode.PRECONDITION_FAILED, () -> append(1, 2, "b"));
    append(1, 1, "a", "b");
    assertThat(tail(1, 0)).isEqualTo(entries("a", "b"));
  }

  @Test
  void rejectedAppendsCreateNoFile() {
    set(2, State.SEALED, 0);
    journals.put(3L, set(3, State.OPEN, 0).toBuilder().setHolders(0, MEMBER + 1).build());

    assertRejected(ErrorCode.INVALID_ARGUMENT, () -> append(1, 0, "a"));
    assertRejected(ErrorCode.INVALID_ARGUMENT, () -> append(1, 1));
    assertRejected(ErrorCode.INVALID_ARGUMENT, () -> append(1, Long.MAX_VALUE, "a", "b"));
    assertRejected(ErrorCode.INVALID_ARGUMENT, () -> append(1, 1, LARGE, LARGE));
    assertRejected(
        ErrorCode.PERMISSION_DENIED,
        () -> holder.append(request(1, 1, "a").setSessionId(2).build()));
    assertRejected(
        ErrorCode.PRECONDITION_FAILED, () -> holder.append(request(1, 1, "a").setEpoch(2).build()));
    assertRejected(ErrorCode.PRECONDITION_FAILED, () -> append(2, 1, "a"));
    assertRejected(ErrorCode.PRECONDITION_FAILED, () -> append(3, 1, "a"));
    hasRoom = false;
    assertRejected(ErrorCode.NO_SPACE, () -> append(1, 1, "a"));

    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aTailNeedsTheSealAndAStartedHolder() throws IOException {
    assertRejected(
        ErrorCode.PRECONDITION_FAILED,
        () -> holder.tail(JournalReplay.positionOf(set(1, State.OPEN, 0))));

    boot();

    assertRejected(ErrorCode.PRECONDITION_FAILED, () -> append(1, 1, "a"));
    assertRejected(ErrorCode.PRECONDITION_FAILED, () -> tail(1, 0));
  }

  @Test
  void segmentsAreReusedOnceTheirEntriesAreApplied() throws IOException {
    for (int entry = 1; entry <= 8; entry++) {
      append(1, entry, LARGE + entry);
      set(1, State.OPEN, entry - 1);
    }

    restart();

    assertThat(files.manifest().getCount()).isEqualTo(2);
    assertThat(tail(1, 7)).isEqualTo(entries(LARGE + 8));
  }

  @Test
  void aReusedSegmentShowsNothingOfItsFormerEpoch() throws IOException {
    append(1, 1, "old");
    append(1, 2, "old");
    JournalRecord.Builder next = set(1, State.OPEN, 0).toBuilder().setEpoch(2);
    journals.put(1L, next.build());
    holder.trim();
    holder.append(request(1, 1, "new").setEpoch(2).build());
    journals.put(1L, next.setState(State.SEALED).build());

    restart();

    assertThat(files.manifest().getCount()).isEqualTo(1);
    assertThat(holder.tail(JournalReplay.positionOf(next.build()))).isEqualTo(entries("new"));
  }

  @Test
  void oneJournalAndOneResponseAreBounded() throws IOException {
    int fitting = HeldEpoch.MAX_BYTES / RecordFormat.sizeOf(request(1, 1, LARGE).build());
    for (int entry = 1; entry <= fitting; entry++) {
      append(1, entry, LARGE);
    }

    assertRejected(ErrorCode.TOO_MANY_REQUESTS, () -> append(1, fitting + 1L, LARGE));
    assertThat(tail(1, 0).getEntriesCount()).isEqualTo(1);
  }

  @Test
  void allJournalsTogetherAreBoundedAndOverwriteNothing() throws IOException {
    for (long epoch = 1; epoch <= Journals.MAX_UNCLOSED; epoch++) {
      set(epoch, State.OPEN, 0);
      append(epoch, 1, LARGE + epoch);
      append(epoch, 2, LARGE);
    }

    assertRejected(ErrorCode.TOO_MANY_REQUESTS, () -> append(2, 3, LARGE));
    journals.remove(1L);
    holder.trim();
    append(2, 3, LARGE);
    restart();

    assertThat(directory.resolve("journal").toFile().list()).hasSize(128);
    for (long epoch = 2; epoch <= Journals.MAX_UNCLOSED; epoch++) {
      assertThat(tail(epoch, 0)).isEqualTo(entries(LARGE + epoch));
    }
  }

  /** In the marker, the length's first and last byte, the checksum and the payload. */
  @ParameterizedTest
  @ValueSource(ints = {0, 8, 11, 12, 26})
  void aFlippedBitBeforeAnIntactRecordIsNotTheEnd(int offset) throws IOException {
    append(1, 1, "a");
    append(1, 2, "b");
    append(1, 3, "c");

    flip(segment(), BLOCK + offset);
    restart();

    assertThat(tail(1, 0)).isEqualTo(entries("a"));
    assertThat(tail(1, 1)).isEqualTo(UNKNOWN);
    assertThat(tail(1, 2)).isEqualTo(entries("c"));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 512, BLOCK})
  void aBlankSectorBeforeAnIntactRecordIsNotTheEnd(int offset) throws IOException {
    append(1, 1, "a".repeat(2 * BLOCK));
    append(1, 2, "b");
    files.write(0, offset, ByteBuffer.allocate(512));

    restart();

    assertThat(tail(1, 0)).isEqualTo(UNKNOWN);
  }

  @Test
  void noFlippedBitOfTheLastRecordIsTakenForTheEnd() throws IOException {
    append(1, 1, "a");
    byte[] intact = files.read(0, 0, 16 + request(1, 1, "a").build().getSerializedSize()).array();
    for (int bit = 0; bit < intact.length * Byte.SIZE; bit++) {
      byte[] damaged = intact.clone();
      damaged[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
      files.write(0, 0, ByteBuffer.wrap(damaged));
      set(1, State.OPEN, 0);
      restart();

      assertThat(tail(1, 0)).as("bit %d", bit).isEqualTo(UNKNOWN);
      assertThat(tail(1, 1)).isEqualTo(END);
    }
  }

  @Test
  void aHeavilyDamagedLastRecordLooksTornOnlyAfterARestart() throws IOException {
    append(1, 1, "a".repeat(2 * BLOCK));
    files.write(0, BLOCK, ByteBuffer.allocate(512));
    assertThat(tail(1, 0)).isEqualTo(UNKNOWN);

    restart();

    assertThat(holder.tail(JournalReplay.positionOf(set(1, State.SEALED, 0))))
        .isEqualTo(END.toBuilder().setIsTorn(true).build());
    assertThat(holder.tail(JournalReplay.positionOf(set(1, State.SEALED, 1)))).isEqualTo(END);
  }

  @Test
  void aHolderWorksAgainAfterAWriteHasFailedInEverySegment() throws IOException {
    while (files.manifest().getCount() < SegmentPool.MAX_SEGMENTS) {
      var _ = files.add();
    }
    Path away = Files.move(directory.resolve("journal"), directory.resolve("away"));
    for (int attempt = 0; attempt < 2 * SegmentPool.MAX_SEGMENTS; attempt++) {
      assertThatThrownBy(() -> append(1, 1, "a")).isInstanceOf(IOException.class);
    }
    Files.move(away, directory.resolve("journal"));

    append(1, 1, "a");

    assertThat(tail(1, 0)).isEqualTo(entries("a"));
  }

  @Test
  void aHolderWhoseStateGoesBackDoesNotRespond() throws IOException {
    append(1, 1, "a");
    assertThat(tail(1, 1)).isEqualTo(END);
    holder.trim();

    assertThatThrownBy(() -> tail(1, 0)).hasMessageStartingWith("ONLY_APPLIED_IS_DISCARDED");
    set(1, State.OPEN, 1);
    assertThatThrownBy(() -> append(1, 2, "b")).hasMessageStartingWith("TAIL_FOLLOWS_SEAL");
  }

  @Test
  void aSegmentThatCannotBeWrittenIsAvoided() throws IOException {
    var _ = files.add();
    Files.delete(segment());

    assertThatThrownBy(() -> append(1, 1, "a")).isInstanceOf(IOException.class);
    append(1, 1, "a");

    assertThat(tail(1, 0)).isEqualTo(entries("a"));
  }

  enum Loss {
    SEGMENT,
    END_OF_SEGMENT,
    DIRECTORY,
    MANIFEST,
    BIT_OF_MANIFEST
  }

  @ParameterizedTest
  @EnumSource
  void aLossIsRememberedAndAffectsNoLaterEpoch(Loss loss) throws IOException {
    append(1, 1, "a");

    switch (loss) {
      case SEGMENT -> Files.delete(segment());
      case END_OF_SEGMENT ->
          Files.write(segment(), Arrays.copyOf(Files.readAllBytes(segment()), 20));
      case DIRECTORY -> Files.move(directory.resolve("journal"), directory.resolve("elsewhere"));
      case MANIFEST -> Files.delete(manifest());
      case BIT_OF_MANIFEST -> flip(manifest(), (int) Files.size(manifest()) - 6);
    }
    restart();
    set(2, State.OPEN, 0);
    append(2, 1, "b");
    restart();

    assertThat(tail(1, 0)).isEqualTo(UNKNOWN);
    assertThat(tail(2, 0)).isEqualTo(entries("b"));
    assertThat(tail(2, 1)).isEqualTo(END);
  }

  @Test
  void fileDataThatLooksLikeARecordIsNotOne() throws IOException {
    // A volume may hold a copy of another node's segment, here at the start of a block.
    long marker;
    try (SegmentFiles other = SegmentFiles.open(directory.resolve("other"), MEMBER, () -> true)) {
      marker = other.manifest().getMarker();
    }
    ByteString copy =
        ByteString.copyFrom(RecordFormat.encode(marker, request(1, 2, "copy").build()));
    holder.append(
        request(1, 1).addEntries(ByteString.copyFrom(new byte[BLOCK - 27]).concat(copy)).build());

    restart();

    assertThat(RecordFormat.decode(marker, files.read(0, BLOCK, BLOCK), 0)).isNotNull();
    assertThat(tail(1, 1)).isEqualTo(END);
  }

  @Test
  void theFilesHaveTheBytesOfLevelFour() throws IOException {
    byte[] golden = Arrays.copyOf(HexFormat.of().parseHex(GOLDEN_RECORD), Segments.SEGMENT_BYTES);
    Files.createDirectory(directory.resolve("journal"));
    Files.write(segment(), golden);
    Files.write(manifest(), HexFormat.of().parseHex(GOLDEN_MANIFEST));

    restart();

    assertThat(tail(1, 0)).isEqualTo(entries("a", "b"));
    assertThat(tail(1, 2)).isEqualTo(UNKNOWN);
    assertThat(RecordFormat.encode(files.manifest().getMarker(), request(1, 1, "a", "b").build()))
        .isEqualTo(ByteBuffer.wrap(golden, 0, BLOCK));
    Files.delete(manifest());
    files.repair(1);
    assertThat(HexFormat.of().formatHex(Files.readAllBytes(manifest()))).isEqualTo(GOLDEN_MANIFEST);
  }

  private void boot() throws IOException {
    files = SegmentFiles.open(directory, MEMBER, () -> hasRoom);
    holder =
        new JournalHolder(
            files,
            () ->
                new AppliedJournals(
                    1, lastEpoch, Maps.uniqueIndex(journals.values(), JournalRecord::getEpoch)));
  }

  private void restart() throws IOException {
    files.close();
    boot();
    holder.start();
  }

  private JournalRecord set(long epoch, State state, long applied) {
    JournalRecord journal =
        JournalRecord.newBuilder()
            .setVolumeId(epoch)
            .setSessionId(epoch)
            .setEpoch(epoch)
            .addHolders(MEMBER)
            .setState(state)
            .setApplied(applied)
            .build();
    journals.put(epoch, journal);
    lastEpoch = Math.max(lastEpoch, epoch);
    return journal;
  }

  private void append(long epoch, long first, String... entries) throws IOException {
    holder.append(request(epoch, first, entries).build());
  }

  /** Seals the journal first. Has only the entries and whether it is the end. */
  private JournalTail tail(long epoch, long applied) throws IOException {
    JournalTail tail = holder.tail(JournalReplay.positionOf(set(epoch, State.SEALED, applied)));
    return JournalTail.newBuilder()
        .addAllEntries(tail.getEntriesList())
        .setIsEnd(tail.getIsEnd())
        .build();
  }

  private Path segment() {
    return directory.resolve("journal/segment-0");
  }

  private Path manifest() {
    return directory.resolve("segments");
  }

  private static JournalAppend.Builder request(long epoch, long first, String... entries) {
    return JournalAppend.newBuilder()
        .setVolumeId(epoch)
        .setSessionId(epoch)
        .setEpoch(epoch)
        .setFirst(first)
        .addAllEntries(entries(entries).getEntriesList());
  }

  private static JournalTail entries(String... entries) {
    return JournalTail.newBuilder()
        .addAllEntries(Stream.of(entries).map(ByteString::copyFromUtf8).toList())
        .build();
  }

  private static void flip(Path file, int offset) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[offset] ^= Byte.MIN_VALUE;
    Files.write(file, bytes);
  }

  private static void assertRejected(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(TrivetException.class, e -> assertThat(e.code()).isEqualTo(code));
  }
}
