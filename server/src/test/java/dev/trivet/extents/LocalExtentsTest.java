package dev.trivet.extents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.io.BlockChecksums;
import dev.trivet.extents.io.Chunk;
import dev.trivet.failing.BadSector;
import dev.trivet.state.entry.ExtentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LocalExtentsTest {
  private static final ExtentId ID = ExtentId.parse("0123456789abcdef0123456789abcdef");
  private static final int BLOCK = ExtentFormat.BLOCK_BYTES;

  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 65_535, 65_536, 65_537, 262_144, 262_145, 1_000_000})
  void everyRangeComesBackAsItWasWritten(int size) throws IOException {
    Random random = new Random(size);
    byte[] payload = Bytes.random(random, size);
    LocalExtents local = open();
    Bytes.store(local, ID, payload);

    for (int i = 0; i < 50; i++) {
      int offset = random.nextInt(size + 1);
      int length = random.nextInt(size - offset + 1);
      assertThat(Bytes.read(local, ID, offset, length))
          .as("%d bytes at %d", length, offset)
          .isEqualTo(Arrays.copyOfRange(payload, offset, offset + length));
    }
    assertThat(Bytes.read(local, ID, 0, size)).isEqualTo(payload);
    assertFails(ErrorCode.INVALID_RANGE, () -> Bytes.read(local, ID, 1, size));
  }

  @Test
  void aLargeReadIntoADirectBufferStopsBeforeABadBlock() throws IOException {
    byte[] payload = Bytes.random(new Random(8), 1_000_001);
    Bytes.store(open(), ID, payload);
    ByteBuffer target = ByteBuffer.allocateDirect(payload.length - BLOCK + 7);

    try (ExtentReader reader = ExtentReader.open(new Disk(), file(), ID)) {
      reader.readInto(BLOCK, target.position(7));
      assertThat(target.flip().position(7)).isEqualTo(ByteBuffer.wrap(payload).position(BLOCK));

      Bytes.flip(file(), 500_000);
      assertFails(ErrorCode.DATA_CORRUPT, () -> reader.readInto(0, target.clear()));
      assertThat(target.position()).isBetween(400_000, 500_000);
      assertThat(target.flip()).isEqualTo(ByteBuffer.wrap(payload, 0, target.limit()));
    }
  }

  @Test
  void theCountFollowsWritesAndDeletions() throws IOException {
    LocalExtents local = open();
    Bytes.store(local, ID, new byte[1]);
    Bytes.store(local, new ExtentId(-1, -1), new byte[1]);
    assertThat(local.count()).isEqualTo(2);
    local.delete(ID);
    assertThat(local.count()).isEqualTo(1);
  }

  @Test
  void aLargeFileIsTheSameHoweverItsBytesArrive() throws IOException {
    byte[] payload = Bytes.random(new Random(1), (9 << 20) + 5);
    LocalExtents local = open();
    Bytes.store(local, ID, payload);
    Path fromHeap = Files.move(file(), folder.resolve("from-heap"));
    local.delete(ID);
    ByteBuffer aligned = ByteBuffer.allocateDirect(2 << 20).alignedSlice(4096);
    int[] lengths = {1 << 20, 5000, 8192, 3192, 1 << 20};

    try (ExtentWriter writer = local.receive(ID, 1)) {
      for (int i = 0; writer.size() < payload.length; i++) {
        int at = (int) writer.size();
        aligned
            .clear()
            .put(payload, at, Math.min(lengths[i % lengths.length], payload.length - at));
        writer.append(Chunk.of(at, aligned.flip(), null));
      }
      writer.complete(payload.length, Bytes.crc64(payload));
    }

    assertThat(Files.mismatch(file(), fromHeap)).isEqualTo(-1);
    assertThat(Arrays.mismatch(readAll(file()), payload)).isEqualTo(-1);
  }

  @Test
  void aTinyExtentFitsIntoOneBlockOfTheDisk() throws IOException {
    Bytes.store(open(), ID, new byte[4024]);

    assertThat(file()).hasSize(4096);
  }

  @Test
  void aLargeExtentIsPadded() throws IOException {
    byte[] payload = Bytes.random(new Random(7), 1 << 20);
    Bytes.store(open(), ID, payload);

    assertThat(ByteBuffer.wrap(Files.readAllBytes(file()), 4096, payload.length))
        .isEqualTo(ByteBuffer.wrap(payload));
    Bytes.flip(file(), 2000);
    assertFails(ErrorCode.DATA_CORRUPT, () -> readAll(file()));
  }

  @Test
  void aFlippedBitAnywhereIsNoticed() throws IOException {
    long seed = 20_261_124;
    Random random = new Random(seed);
    byte[] payload = Bytes.random(random, 3 * ExtentFormat.BLOCK_BYTES + 5);
    Bytes.store(open(), ID, payload);
    byte[] intact = Files.readAllBytes(file());
    int tail = intact.length - ExtentFormat.HEADER_BYTES - payload.length;

    for (int i = 0; i < 400; i++) {
      int position =
          switch (i % 3) {
            case 0 -> random.nextInt(ExtentFormat.HEADER_BYTES);
            case 1 -> intact.length - 1 - random.nextInt(tail);
            default -> random.nextInt(intact.length);
          };
      byte[] damaged = intact.clone();
      damaged[position] ^= (byte) (1 << random.nextInt(8));
      Files.write(file(), damaged);

      assertThatThrownBy(() -> readAll(file()))
          .as("seed %d, bit flipped in byte %d", seed, position)
          .isInstanceOfSatisfying(
              TrivetException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.DATA_CORRUPT));
    }
    Files.write(file(), intact);
    assertThat(readAll(file())).isEqualTo(payload);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 9, 30, -36, -28, -18, -6})
  void damageOutsideThePayloadCostsNoOtherBlock(int position) throws IOException {
    byte[] payload = Bytes.random(new Random(1), 300_000);
    LocalExtents local = open();
    Bytes.store(local, ID, payload);
    for (int i = 0; i < 6; i++) {
      Bytes.flip(file(), Math.floorMod(position + i, (int) Files.size(file())));
    }

    assertFails(ErrorCode.DATA_CORRUPT, () -> Bytes.read(local, ID, 0, payload.length));

    assertThat(local.isHere(ID)).isFalse();
    assertThat(Bytes.read(local, ID, 0, 150_000)).isEqualTo(Arrays.copyOf(payload, 150_000));
  }

  @Test
  void aTruncatedFileIsRejected() throws IOException {
    byte[] payload = Bytes.random(new Random(1), 100_000);
    Bytes.store(open(), ID, payload);
    byte[] intact = Files.readAllBytes(file());

    for (int length : new int[] {0, 7, 39, 40, 68, 50_000, intact.length - 1}) {
      Files.write(file(), Arrays.copyOf(intact, length));
      assertFails(ErrorCode.DATA_CORRUPT, () -> readAll(file()));
    }
  }

  @Test
  void tooNewAndTooOldAreNotDamageAndKeptInPlace() throws IOException {
    Bytes.store(open(), ID, new byte[10]);
    LocalExtents local = open();

    writeVersion(ExtentFormat.VERSION + 1);
    assertFails(ErrorCode.DATA_TOO_NEW, () -> Bytes.read(local, ID, 0, 1));
    writeVersion(ExtentFormat.OLDEST_VERSION - 1);
    assertFails(ErrorCode.DATA_TOO_OLD, () -> Bytes.read(local, ID, 0, 1));

    assertThat(local.isHere(ID)).isTrue();
    assertThat(file()).exists();
  }

  @Test
  void whatWasNotCompletedIsGoneAfterARestart() throws IOException {
    LocalExtents local = open();
    ExtentWriter writer = local.receive(ID, 1);
    writer.append(ByteString.copyFromUtf8("half"));

    assertThat(local.isHere(ID)).isFalse();
    assertThat(part()).exists();
    LocalExtents again = open();

    assertThat(again.isHere(ID)).isFalse();
    assertThat(part()).doesNotExist();
  }

  @Test
  void anExtentThatIsNotWhatWasAnnouncedIsNotKept() throws IOException {
    LocalExtents local = open();
    try (ExtentWriter writer = local.receive(ID, 1)) {
      writer.append(ByteString.copyFromUtf8("bytes"));
      assertFails(ErrorCode.BAD_DIGEST, () -> writer.complete(5, 0));
    }

    assertThat(local.isHere(ID)).isFalse();
    assertThat(part()).doesNotExist();
    assertThat(local.isArriving(ID)).isFalse();
  }

  @Test
  void aDamagedFileIsKeptUntilAnIntactCopyIsHere() throws IOException {
    LocalExtents local = open();
    Bytes.store(local, ID, new byte[10]);
    Bytes.flip(file(), 45);

    assertFails(ErrorCode.DATA_CORRUPT, () -> Bytes.read(local, ID, 0, 10));
    assertThat(damaged()).exists();
    LocalExtents again = open();
    assertThat(again.damaged()).containsExactly(ID);
    Bytes.store(again, ID, new byte[10]);

    assertThat(damaged()).doesNotExist();
    assertThat(again.damaged()).isEmpty();
    assertThat(Bytes.read(again, ID, 0, 10)).isEqualTo(new byte[10]);
  }

  @Test
  void theGoodBlocksOfADamagedFileAreReadBeforeAndAfterItIsSetAside() throws IOException {
    byte[] payload = Bytes.random(new Random(2), 6 * BLOCK);
    LocalExtents local = open();
    Bytes.store(local, ID, payload);
    Bytes.flipBlock(file(), 2);
    Bytes.Collected before = new Bytes.Collected();

    assertFails(
        ErrorCode.DATA_CORRUPT,
        () ->
            local.read(
                ID,
                reader -> {
                  reader.read(0, payload.length, before);
                  return true;
                }));

    assertThat(local.isHere(ID)).isFalse();
    assertThat(before.bytes()).isEqualTo(Arrays.copyOf(payload, 2 * BLOCK));
    assertThat(Bytes.read(local, ID, 0, 2 * BLOCK)).isEqualTo(Arrays.copyOf(payload, 2 * BLOCK));
    assertThat(Bytes.read(local, ID, 3 * BLOCK, 3 * BLOCK))
        .isEqualTo(Arrays.copyOfRange(payload, 3 * BLOCK, 6 * BLOCK));
    assertFails(ErrorCode.DATA_CORRUPT, () -> Bytes.read(local, ID, 2 * BLOCK, 1));
    assertThat(damaged()).exists();
  }

  @Test
  void aReaderOfADamagedFileDoesNotSetItsReplacementAside() throws IOException {
    byte[] payload = Bytes.random(new Random(3), 6 * BLOCK);
    LocalExtents local = open();
    Bytes.store(local, ID, payload);
    Bytes.flipBlock(file(), 5);

    assertFails(
        ErrorCode.DATA_CORRUPT,
        () ->
            local.read(
                ID,
                slow -> {
                  assertFails(
                      ErrorCode.DATA_CORRUPT, () -> Bytes.read(local, ID, 0, payload.length));
                  Bytes.store(local, ID, payload);
                  slow.read(5 * BLOCK, BLOCK, new Bytes.Collected());
                  return true;
                }));

    assertThat(local.isHere(ID)).isTrue();
    assertThat(Bytes.read(local, ID, 0, payload.length)).isEqualTo(payload);
  }

  /** At the place of the header, or within the second of four blocks. */
  @ParameterizedTest
  @ValueSource(ints = {10, ExtentFormat.HEADER_BYTES + BLOCK + 10})
  void whatTheDiskDoesNotGiveBackIsDamageAndItsGoodNeighboursAreRead(int badByte)
      throws IOException {
    byte[] payload = Bytes.random(new Random(4), 4 * BLOCK - 1);
    int good = badByte / BLOCK * BLOCK;
    Bytes.store(open(), ID, payload);
    LocalExtents local = LocalExtents.open(BadSector.in(folder, badByte));
    Bytes.Collected read = new Bytes.Collected();

    assertFails(
        ErrorCode.DATA_CORRUPT,
        () ->
            local.read(
                ID,
                reader -> {
                  reader.read(0, payload.length, read);
                  return true;
                }));

    assertThat(read.bytes()).isEqualTo(Arrays.copyOf(payload, good));
    assertThat(local.isHere(ID)).isFalse();
    assertThat(local.damaged()).containsExactly(ID);
  }

  @Test
  void aDamagedFileThatCannotBeRenamedStays() throws IOException {
    Bytes.store(open(), ID, new byte[10]);
    LocalExtents local = LocalExtents.open(BadSector.in(folder, 45));
    Files.createDirectories(damaged().resolve("in the way"));

    assertFails(ErrorCode.DATA_CORRUPT, () -> Bytes.read(local, ID, 0, 10));

    assertThat(local.isHere(ID)).isTrue();
    assertThat(local.damagedCount()).isZero();
  }

  @Test
  void aBadByteTakesOnlyItsPage() throws IOException {
    byte[] payload = Bytes.random(new Random(5), BLOCK);
    LocalExtents local = open();
    Bytes.store(local, ID, payload);

    Bytes.flipBlock(file(), 0);

    assertThat(Bytes.read(local, ID, 8192, 8192))
        .isEqualTo(Arrays.copyOfRange(payload, 8192, 16_384));
  }

  @Test
  void aFileOfVersionOneIsReadAndVerifiedInItsLargerBlocks() throws IOException {
    byte[] payload = Bytes.random(new Random(5), 2 * BLOCK);
    Bytes.store(open(), ID, payload);
    BlockChecksums checksums = new BlockChecksums(BLOCK);
    checksums.add(Chunk.of(0, ByteBuffer.wrap(payload), null));
    Files.write(
        file(),
        com.google.common.primitives.Bytes.concat(
            ExtentFormat.header(1, ID, 0).array(),
            payload,
            ExtentFormat.trailer(checksums.finish(), payload.length, 0).array()));
    LocalExtents local = open();
    assertThat(Bytes.read(local, ID, 0, payload.length)).isEqualTo(payload);

    Bytes.flipBlock(file(), 0);

    assertFails(ErrorCode.DATA_CORRUPT, () -> Bytes.read(local, ID, 8192, 8192));
  }

  @Test
  void anOpenExtentIsStillVerifiedAndIsClosedWhenItIsReplacedOrDeleted() throws IOException {
    byte[] payload = Bytes.random(new Random(6), 5000);
    LocalExtents local = open();
    Bytes.store(local, ID, payload);
    ExtentReader first = local.readCached(ID, reader -> reader);
    assertThat(local.<ExtentReader>readCached(ID, reader -> reader)).isSameAs(first);

    Bytes.flipBlock(file(), 0);
    assertFails(
        ErrorCode.DATA_CORRUPT,
        () ->
            local.readCached(
                ID,
                reader -> {
                  reader.read(0, 5000, new Bytes.Collected());
                  return true;
                }));
    assertThat(first.isOpen()).isFalse();

    Bytes.store(local, ID, payload);
    Bytes.Collected read = new Bytes.Collected();
    ExtentReader second =
        local.readCached(
            ID,
            reader -> {
              local.delete(ID);
              reader.read(0, 5000, read);
              return reader;
            });
    assertThat(read.bytes()).isEqualTo(payload);
    assertThat(second.isOpen()).isFalse();
  }

  @Test
  void readsOfAnOpenExtentNoticeThatItsFileWasDeleted() throws IOException {
    LocalExtents local = open();
    Bytes.store(local, ID, new byte[1]);
    ExtentReader cached = local.readCached(ID, reader -> reader);

    Files.delete(file());

    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(() ->
            assertFails(
                ErrorCode.EXTENT_UNAVAILABLE, () -> local.readCached(ID, ExtentReader::size)));
    assertThat(local.isHere(ID)).isFalse();
    assertThat(local.damaged()).containsExactly(ID);
    assertThat(cached.isOpen()).isFalse();
  }

  @Test
  void theLeastRecentlyReadExtentIsClosedAtTheLimit() throws IOException {
    Bytes.store(open(), ID, new byte[1]);
    OpenExtents cache = new OpenExtents(2);
    List<ExtentReader> readers = new ArrayList<>();

    for (int i = 0; i < 3; i++) {
      readers.add(ExtentReader.open(new Disk(), file(), ID));
      cache.add(new ExtentId(0, i), readers.getLast()).close();
      Objects.requireNonNull(cache.find(new ExtentId(0, 0))).close();
    }

    assertThat(readers).map(ExtentReader::isOpen).containsExactly(true, false, true);
    cache.clear();
  }

  private LocalExtents open() throws IOException {
    return LocalExtents.open(folder);
  }

  private static byte[] readAll(Path file) throws IOException {
    try (ExtentReader reader = ExtentReader.open(new Disk(), file, ID)) {
      Bytes.Collected all = new Bytes.Collected();
      reader.read(0, reader.size(), all);
      return all.bytes();
    }
  }

  private void writeVersion(int version) throws IOException {
    byte[] file = Files.readAllBytes(file());
    ByteBuffer header = ExtentFormat.header(version, ID, 1);
    header.get(file, 0, header.remaining());
    Files.write(file(), file);
  }

  private Path file() {
    return folder.resolve("01").resolve(ID + ".extent");
  }

  private Path part() {
    return folder.resolve("01").resolve(ID + ".extent.part");
  }

  private Path damaged() {
    return folder.resolve("01").resolve(ID + ".damaged");
  }

  private static void assertFails(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(TrivetException.class, e -> assertThat(e.code()).isEqualTo(code));
  }
}
