package dev.trivet.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.TrivetException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

final class CompressionTest {
  /** Larger than every buffer: random bytes, then zeros that expand from almost nothing. */
  private static final byte[] CONTENT = Arrays.copyOf(random(150_000), 450_000);

  private static final byte[] SMALL = random(300);

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void membersAreJoinedAndPaddingIsSkipped(Compression format) throws IOException {
    byte[] file =
        join(
            compress(format, CONTENT),
            compress(format, new byte[0]),
            compress(format, SMALL),
            new byte[70_000]);

    assertThat(read(new ByteArrayInputStream(file))).isEqualTo(join(CONTENT, SMALL));
    assertThat(read(inSmallPieces(file))).isEqualTo(join(CONTENT, SMALL));
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void truncationDamageAndTrailingDataAreNoticed(Compression format) throws IOException {
    byte[] one = compress(format, SMALL);
    byte[] two = join(one, one);
    byte[] damaged = one.clone();
    damaged[one.length / 2] ^= 1;

    for (int missing : new int[] {1, 4, 20, one.length - 12, one.length - 1, one.length + 1}) {
      assertThatThrownBy(() -> read(Arrays.copyOf(two, two.length - missing)))
          .as("without %d bytes", missing)
          .isInstanceOf(IOException.class);
    }
    assertThatThrownBy(() -> read(damaged)).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> read(join(one, new byte[] {0, 'x'})))
        .hasMessage("other data follows the " + format + " stream");
  }

  @Test
  void aSkippableZstdFrameIsSkipped() throws IOException {
    byte[] skippable = hex("502a4d18 04000000 01020304");

    assertThat(read(join(skippable, compress(Compression.ZSTD, SMALL), skippable)))
        .isEqualTo(SMALL);
  }

  /** The frames differ only in the size of their window, and hold the byte 'x'. */
  @Test
  void aZstdWindowIsLimited() throws IOException {
    assertThat(read(hex("28b52ffd 00 88 090000 78"))).containsExactly('x');
    assertThatThrownBy(() -> read(hex("28b52ffd 00 90 090000 78")))
        .isInstanceOf(TrivetException.class)
        .hasMessageContainingAll("128 MiB", "zstd -dc --long=31");
  }

  @Test
  void aZstdArchiveThatNeedsADictionaryIsReported() {
    assertThatThrownBy(() -> read(hex("28b52ffd 01 50 07 090000 78")))
        .hasMessageContaining("zstd -dc -D");
  }

  /** The headers of a stream and of a block with a dictionary of 96 MiB. */
  @Test
  void anXzWindowIsLimited() {
    assertThatThrownBy(() -> read(hex("fd377a585a000004e6d6b446 020021011d00000075a8e474")))
        .isInstanceOf(TrivetException.class)
        .hasMessageContainingAll("64 MiB", "xz -dc");
  }

  @ParameterizedTest
  @ValueSource(strings = {"BZh91AY&SY", "P*M\u0018", "PK\u0003\u0004"})
  void aFileNameIsNotTakenForAMagicNumber(String name) throws IOException {
    byte[] header = new byte[512];
    new TarArchiveEntry(name).writeEntryHeader(header);

    assertThat(read(header)).isEqualTo(header);
  }

  @ParameterizedTest
  @CsvSource({
    "a.tar,NONE",
    "zst,NONE",
    "a.zst/b,NONE",
    "-,NONE",
    "a.TGZ,GZIP",
    "a.tar.zst,ZSTD",
    "a.tzst,ZSTD",
    "a.tar.zstd,ZSTD",
    "a.txz,XZ",
    "a.tar.bz2,BZIP2",
    "a.tbz,BZIP2"
  })
  void aNameSelectsTheFormat(String name, Compression format) {
    assertThat(Compression.ofName(name)).isEqualTo(format);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lz4", "lz", "lzma", "lzo", "Z", "br", "zip", "7z", "rar"})
  void theNameOfAnotherFormatIsRejected(String suffix) {
    assertThatThrownBy(() -> Compression.ofName("a.tar." + suffix))
        .hasMessageContainingAll("cannot write", ".tar.zst");
  }

  private static byte[] compress(Compression format, byte[] content) throws IOException {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    try (OutputStream out = format.compress(file)) {
      out.write(content);
    }
    return file.toByteArray();
  }

  private static byte[] read(byte[] file) throws IOException {
    return read(new ByteArrayInputStream(file));
  }

  private static byte[] read(InputStream file) throws IOException {
    try (InputStream in = Compression.decompress(file)) {
      return in.readAllBytes();
    }
  }

  /** As a slow pipe delivers it. */
  private static InputStream inSmallPieces(byte[] file) {
    return new FilterInputStream(new ByteArrayInputStream(file)) {
      @Override
      public int read(byte[] buffer, int offset, int length) throws IOException {
        return super.read(buffer, offset, Math.min(length, 7));
      }

      @Override
      public int available() {
        return 0;
      }
    };
  }

  private static byte[] join(byte[]... parts) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    Arrays.stream(parts).forEach(all::writeBytes);
    return all.toByteArray();
  }

  private static byte[] hex(String text) {
    return HexFormat.of().parseHex(text.replace(" ", ""));
  }

  private static byte[] random(int length) {
    byte[] bytes = new byte[length];
    new Random(1).nextBytes(bytes);
    return bytes;
  }
}
