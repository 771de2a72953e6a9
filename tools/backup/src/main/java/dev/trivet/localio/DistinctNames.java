package dev.trivet.localio;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;

import com.google.common.base.CharMatcher;
import com.google.common.base.Strings;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Finds the names of a copy that are one file in its target, as on a disk that ignores case.
 *
 * <p>Neither a file system's type nor its inode numbers tell that reliably. So when two names in a
 * directory look alike, an empty file is created with the spelling of one, and looked up with that
 * of the other. Not thread-safe.
 */
public final class DistinctNames implements AutoCloseable {
  /** Of the part in which two names differ, so much is tried. */
  private static final int PROBE_CHARS = 16;

  private static final CharMatcher IGNORED_AT_END = CharMatcher.anyOf(". ");

  private final @Nullable PendingFiles files;

  /** By a directory and a folded name: the first name that was claimed. */
  private final DiskMap firstNames = new DiskMap();

  /** The later names that have proved to be files of their own. */
  private final DiskMap cleared = new DiskMap();

  /**
   * Claims nothing yet.
   *
   * @param files null if nothing may be written; all names then count as distinct
   */
  public DistinctNames(@Nullable PendingFiles files) {
    this.files = files;
  }

  /**
   * Notes that the copy has this name. It may be claimed again.
   *
   * @throws IOException if another name of the copy is the same file
   */
  public void claim(Path file) throws IOException {
    if (!PendingFiles.isLocal(file)) {
      return;
    }
    ByteString name = ByteString.copyFromUtf8(nameOf(file));
    ByteString first = firstNames.update(foldedKey(file), old -> old == null ? name : old);
    if (first == null || first.equals(name)) {
      return;
    }
    ByteString key = PartFiles.keyOf(parentOf(file), nameOf(file));
    if (!cleared.contains(key) && isSameFile(file, first.toStringUtf8())) {
      throw new FileSystemException(
          file.toString(),
          null,
          "the target does not tell this name from '" + first.toStringUtf8() + "'");
    }
    var _ = cleared.add(key);
  }

  /** The claimed name that is the same file as this one; null if there is none. */
  public @Nullable Path claimedAs(Path file) throws IOException {
    ByteString first = firstNames.get(foldedKey(file));
    if (first == null) {
      return null;
    }
    String name = first.toStringUtf8();
    if (name.equals(nameOf(file))
        || cleared.contains(PartFiles.keyOf(parentOf(file), nameOf(file)))) {
      return file;
    }
    return isSameFile(file, name) ? file.resolveSibling(name) : null;
  }

  private boolean isSameFile(Path file, String other) throws IOException {
    // No disk folds bytes that are not text.
    if (files == null || (nameOf(file) + other).contains("\uFFFD")) {
      return false;
    }
    String name = nameOf(file);
    int start = Strings.commonPrefix(name, other).length();
    files.createDirectories(parentOf(file));
    Path part = files.partFor(file);
    Path probe = Files.createFile(part.resolveSibling(nameOf(part) + sample(name, start)));
    try {
      return Files.exists(part.resolveSibling(nameOf(part) + sample(other, start)), NOFOLLOW_LINKS);
    } finally {
      Files.delete(probe);
    }
  }

  private static String sample(String name, int start) {
    StringBuilder sample = new StringBuilder();
    name.substring(start).codePoints().limit(PROBE_CHARS).forEach(sample::appendCodePoint);
    return sample.toString();
  }

  /** Ignores all that some disk does: case, the form of accents, and final dots and spaces. */
  private static ByteString foldedKey(Path file) {
    String name =
        Normalizer.normalize(IGNORED_AT_END.trimTrailingFrom(nameOf(file)), Normalizer.Form.NFD);
    return PartFiles.keyOf(parentOf(file), name.toUpperCase(Locale.ROOT).toLowerCase(Locale.ROOT));
  }

  private static String nameOf(Path file) {
    return String.valueOf(file.getFileName());
  }

  private static Path parentOf(Path file) {
    return requireNonNull(file.toAbsolutePath().getParent());
  }

  @Override
  public void close() {
    firstNames.close();
    cleared.close();
  }
}
