package dev.trivet.backup.storage;

import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Files under names like {@code data/3f/3fa1.0}. Implementations are thread-safe, and report
 * failures as a {@link dev.trivet.errors.TrivetException} with {@code REPOSITORY_UNUSABLE}.
 */
public interface Storage extends AutoCloseable {
  /** No file of a repository is larger. */
  int MAX_FILE_BYTES = 48 << 20;

  /** Every file below the top is in one of these, or in a directory in it. */
  List<String> DIRECTORIES =
      List.of(
          "backups",
          "meta",
          "data",
          "packs",
          "index",
          "recipes",
          "mirror",
          "mirror/meta",
          "mirror/recipes");

  /**
   * A listed file.
   *
   * @param modifiedMillis by the storage's own clock
   */
  record Entry(String name, long sizeBytes, long modifiedMillis) {}

  /** Creates or replaces a file atomically. It is durable after the next {@link #sync}. */
  void put(String name, byte[] content);

  /** Null if there is no such file. A file that is too large is truncated. */
  byte @Nullable [] get(String name);

  /**
   * A range of at least one byte, shorter if the file ends before it. Null if there is no such
   * file.
   */
  default byte @Nullable [] get(String name, int offset, int length) {
    byte[] all = get(name);
    return all == null
        ? null
        : Arrays.copyOfRange(
            all, Math.min(offset, all.length), Math.min(offset + length, all.length));
  }

  /** Does nothing if there is no such file. */
  void delete(String name);

  /** Whether a delete so far has only hidden its file, as in a bucket with versioning. */
  default boolean keepsDeletedFiles() {
    return false;
  }

  /** Whether the files are known to go with this machine's memory or with this container. */
  default boolean isTemporary() {
    return false;
  }

  /** Visits all files below a directory, in any order. */
  void list(String directory, Consumer<Entry> visitor);

  /**
   * Makes all puts and deletes durable, including those of processes that were killed. Listings
   * then show those of this object.
   */
  void sync();

  /** The same for one put. */
  default void sync(String name) {
    sync();
  }

  /** For messages. */
  String location();

  /** The URL of the server, without credentials; empty for a directory. */
  default String server() {
    return "";
  }

  @Override
  void close();
}
