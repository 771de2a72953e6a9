package dev.trivet.localio;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;

import com.google.common.base.Splitter;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names the temporary files of a copy, and removes those that a killed one has left. A name is
 * {@code .trivet-HASH-RANDOM.part}, with the hash of the name that the file is to get. The next
 * copy to that name removes it, so copies of other files into the same directory are not disturbed.
 * Thread-safe.
 */
public final class PartFiles implements AutoCloseable {
  private static final String PREFIX = ".trivet-";
  private static final Pattern PART =
      Pattern.compile("(?s)(\\.trivet-\\p{XDigit}{16})-\\p{XDigit}{8}\\.part.*");

  /** The directories that were searched, or are new. */
  private final DiskMap known = new DiskMap();

  /** By a directory and the start of a name: the leftovers, each after a slash. */
  private final DiskMap leftovers = new DiskMap();

  /**
   * The name of an empty file that stands next to a new directory until a copy has finished it.
   *
   * @param source tells the copy from others to the same name
   */
  public static String markerFor(String name, String source) {
    return stem(name + "/" + source) + ".unfinished";
  }

  /** Without the file's own name, which may already be as long as a name can be. */
  private static String stem(String name) {
    return PREFIX + Hashing.farmHashFingerprint64().hashUnencodedChars(name);
  }

  /** The same size for a path of any length. */
  static ByteString keyOf(Path directory, String name) {
    return ByteString.copyFrom(
        Hashing.murmur3_128().hashUnencodedChars(directory + "/" + name).asBytes());
  }

  /** A free temporary name for a file. Removes the earlier ones. */
  Path next(Path target) {
    String stem = stem(String.valueOf(target.getFileName()));
    Path directory = requireNonNull(target.toAbsolutePath().getParent());
    for (String name : Splitter.on('/').omitEmptyStrings().split(take(directory, stem))) {
      remove(directory.resolve(name));
    }
    return target.resolveSibling(
        stem + "-" + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt()) + ".part");
  }

  /** Saves the search of a directory that this copy has created. */
  void noteNew(Path directory) {
    var _ = known.add(keyOf(directory, ""));
  }

  private synchronized String take(Path directory, String stem) {
    if (known.add(keyOf(directory, ""))) {
      search(directory);
    }
    ByteString names = leftovers.size() == 0 ? null : leftovers.get(keyOf(directory, stem));
    return names == null ? "" : names.toStringUtf8();
  }

  private void search(Path directory) {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        Matcher part = PART.matcher(String.valueOf(file.getFileName()));
        if (part.matches()) {
          ByteString name = ByteString.copyFromUtf8("/" + part.group());
          var _ =
              leftovers.update(
                  keyOf(directory, part.group(1)), old -> old == null ? name : old.concat(name));
        }
      }
    } catch (IOException | DirectoryIteratorException _) {
      // A directory may allow writing, but not listing.
    }
  }

  private static void remove(Path part) {
    try {
      if (!isBeingWritten(part)) {
        Files.deleteIfExists(part);
      }
    } catch (IOException _) {
      // It is another user's, and not in the way.
    }
  }

  /** Keeps a concurrent copy to the same name from removing the file, until it is closed. */
  static void protect(FileChannel part) {
    try {
      var _ = part.tryLock();
    } catch (IOException _) {
      // Without locks, the earlier of two such copies fails.
    }
  }

  private static boolean isBeingWritten(Path part) {
    if (!PendingFiles.isLocal(part) || !Files.isRegularFile(part, NOFOLLOW_LINKS)) {
      return false;
    }
    try (FileChannel file = FileChannel.open(part, StandardOpenOption.READ, NOFOLLOW_LINKS)) {
      return file.tryLock(0, Long.MAX_VALUE, /* shared= */ true) == null;
    } catch (OverlappingFileLockException _) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  @Override
  public void close() {
    known.close();
    leftovers.close();
  }
}
