package dev.trivet.archive;

import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import com.github.luben.zstd.util.Native;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.apache.commons.compress.compressors.bzip2.BZip2CompressorInputStream;
import org.apache.commons.compress.compressors.bzip2.BZip2CompressorOutputStream;
import org.apache.commons.compress.compressors.gzip.GzipCompressorInputStream;
import org.apache.commons.io.input.CloseShieldInputStream;
import org.apache.commons.io.output.CloseShieldOutputStream;
import org.tukaani.xz.LZMA2Options;
import org.tukaani.xz.MemoryLimitException;
import org.tukaani.xz.SingleXZInputStream;
import org.tukaani.xz.XZOutputStream;

/** The compression of an archive: recognized by content for reading, and by name for writing. */
public enum Compression {
  NONE("(?!)", "tar"),
  GZIP("1f8b", "t?gz|gzip"),
  ZSTD("28b52ffd|5.2a4d18", "t?zstd?"),
  XZ("fd377a585a00", "t?xz"),
  BZIP2("425a683.(314159265359|177245385090)", "t?bz2?|tb2|tz2|bzip2");

  private static final int MAGIC_BYTES = 10;
  private static final int BUFFER_BYTES = 64 << 10;

  /** That of {@code xz -9}. It is on the heap, unlike zstd's window. */
  private static final int MAX_XZ_WINDOW_MIB = 64;

  /** Several times faster than xz's default of 6, with a third of the memory. */
  private static final int XZ_PRESET = 3;

  /** A format that is only named in errors. A filter is a program that compresses a pipe. */
  private record Unsupported(String name, String magic, String suffixes, boolean isFilter) {}

  private static final List<Unsupported> UNSUPPORTED =
      List.of(
          new Unsupported("lz4", "04224d18|02214c18", "t?lz4", true),
          new Unsupported("lzip", "4c5a495001", "lz", true),
          new Unsupported("lzma", "5d0000", "lzma|tlz", true),
          new Unsupported("lzop", "894c5a4f", "lzo|tzo", true),
          new Unsupported("compress", "1f9d", "t?z|taz", true),
          new Unsupported("brotli", "(?!)", "br", true),
          new Unsupported("zip", "504b0304", "zip", false),
          new Unsupported("7z", "377abcaf271c", "7z", false),
          new Unsupported("rar", "526172211a07", "rar", false));

  /** Matches the first bytes, in hexadecimal. */
  private final Pattern magic;

  /** Matches the extension of a file name. */
  private final String suffixes;

  Compression(String magic, String suffixes) {
    this.magic = Pattern.compile(magic);
    this.suffixes = suffixes;
  }

  /**
   * The compression that a file's name asks for.
   *
   * @throws TrivetException INVALID_ARGUMENT if it asks for a format that cannot be written
   */
  public static Compression ofName(String file) {
    String name = file.strip().toLowerCase(Locale.ROOT);
    String suffix = name.contains(".") ? name.substring(name.lastIndexOf('.') + 1) : "";
    for (Unsupported format : UNSUPPORTED) {
      if (suffix.matches(format.suffixes())) {
        String pipe = ", or use 'trivet volume export VOLUME - | " + format.name() + " > FILE'";
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "cannot write the %s format: end the file's name with .tar, .tar.gz, .tar.zst, .tar.xz or .tar.bz2%s"
                .formatted(format.name(), format.isFilter() ? pipe : ""));
      }
    }
    for (Compression format : values()) {
      if (suffix.matches(format.suffixes)) {
        return format;
      }
    }
    return NONE;
  }

  /** Closing the result completes the compressed data, and leaves the target open. */
  public OutputStream compress(OutputStream target) throws IOException {
    OutputStream out = CloseShieldOutputStream.wrap(target);
    return switch (this) {
      case NONE -> out;
      case GZIP -> new GZIPOutputStream(out, BUFFER_BYTES);
      case ZSTD -> {
        loadZstd();
        yield new ZstdOutputStreamNoFinalizer(out).setChecksum(true);
      }
      case XZ -> new XZOutputStream(out, new LZMA2Options(XZ_PRESET));
      case BZIP2 -> new BZip2CompressorOutputStream(out);
    };
  }

  /**
   * The content of a plain or compressed stream. Closing it leaves the source open.
   *
   * @throws TrivetException INVALID_ARGUMENT for a known format that cannot be read
   */
  static InputStream decompress(InputStream source) throws IOException {
    BufferedInputStream in = new BufferedInputStream(source, BUFFER_BYTES);
    return switch (ofContent(in)) {
      case NONE -> CloseShieldInputStream.wrap(in);
      case GZIP ->
          new Members(in, GZIP, at -> GzipCompressorInputStream.builder().setInputStream(at).get());
      case ZSTD -> {
        loadZstd();
        yield new Members(in, ZSTD, new ZstdFrames());
      }
      case XZ -> new Members(in, XZ, XzStream::new);
      case BZIP2 -> new Members(in, BZIP2, BZip2CompressorInputStream::new);
    };
  }

  private static Compression ofContent(BufferedInputStream in) throws IOException {
    // A plain archive begins with a file's name, which may look like any magic number.
    byte[] header = peek(in, TarConstants.DEFAULT_RCDSIZE);
    if (header.length == TarConstants.DEFAULT_RCDSIZE && TarInput.hasChecksum(header)) {
      return NONE;
    }
    for (Unsupported format : UNSUPPORTED) {
      if (startsWith(in, Pattern.compile(format.magic()))) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            (format.isFilter()
                    ? "the archive is compressed with NAME, which is not supported:"
                        + " use 'NAME -dc FILE | trivet volume import VOLUME -'"
                    : "the input is a NAME archive: unpack it, and import the files with tar")
                .replace("NAME", format.name()));
      }
    }
    for (Compression format : values()) {
      if (format.isAt(in)) {
        return format;
      }
    }
    return NONE;
  }

  /** Whether data of this format follows. */
  boolean isAt(BufferedInputStream in) throws IOException {
    return startsWith(in, magic);
  }

  TrivetException windowTooLarge(int limitMib, String command) {
    return ErrorCode.INVALID_ARGUMENT.exception(
        "the archive's %s window is above the limit of %d MiB: use '%s FILE | trivet volume import VOLUME -'"
            .formatted(this, limitMib, command));
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }

  private static boolean startsWith(BufferedInputStream in, Pattern magic) throws IOException {
    return magic.matcher(HexFormat.of().formatHex(peek(in, MAGIC_BYTES))).lookingAt();
  }

  private static byte[] peek(BufferedInputStream in, int length) throws IOException {
    in.mark(length);
    byte[] bytes = in.readNBytes(length);
    in.reset();
    return bytes;
  }

  /**
   * The library unpacks its native code into the temporary directory. Throws LOCAL_IO if it cannot.
   */
  public static void loadZstd() {
    try {
      Native.load();
    } catch (LinkageError e) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot load the zstd library: the directory %s must be writable and allow programs to run (TRIVET_JVM_OPTIONS=-Djava.io.tmpdir=DIR sets another)"
              .formatted(System.getProperty("java.io.tmpdir")),
          e);
    }
  }

  private static final class XzStream extends SingleXZInputStream {
    XzStream(InputStream in) throws IOException {
      // The limit is in KiB, and includes the decoder's small buffers.
      super(in, (MAX_XZ_WINDOW_MIB + 1) << 10);
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      try {
        return super.read(buffer, offset, length);
      } catch (MemoryLimitException _) {
        throw XZ.windowTooLarge(MAX_XZ_WINDOW_MIB, "xz -dc");
      }
    }
  }
}
