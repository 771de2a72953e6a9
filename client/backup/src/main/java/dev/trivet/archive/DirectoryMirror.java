package dev.trivet.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.io.CountingInputStream;
import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.internal.DiskMap;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Scanner;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes a volume equal a local directory in several passes, of which only the last needs the
 * directory to be at rest. A pass reads the files whose inode or change time is new, sends the
 * blocks that differ, and reads those back. GNU find and tar read the directory, because Java
 * cannot list names in any encoding, nor read holes and ACLs. Confined to one thread, except for
 * {@link #readBytes}.
 */
public final class DirectoryMirror implements AutoCloseable {
  /** A store into a mapping sets the change time only if its page was clean, hence the sync. */
  private static final String LIST =
      "sync -f . && exec find . -ignore_readdir_race ! -type s -printf '%y %n %D:%i:%C@ %p\\0'";

  private static final String ARCHIVE =
      "exec tar --create --file=- --format=posix --numeric-owner --sparse --xattrs --xattrs-exclude=security.selinux --acls"
          + " --no-recursion --null --no-unquote --files-from=\"$0\"";

  /** What tar says of files that are in use. The next pass finds each of them changed. */
  private static final Pattern IN_USE =
      Pattern.compile(
          "No such file or directory$|Not a directory$|file changed as we read it$|File shrank by|File removed before|socket ignored$|Exiting with failure status");

  /** Two changes this close together may leave the same change time. */
  private static final long TIME_STEP_SECONDS = 2;

  private static final ByteString SETTLED = ByteString.copyFrom(new byte[] {0});
  private static final ByteString UNSURE = ByteString.copyFrom(new byte[] {1});

  private final Path directory;
  private final InstantSource clock;
  private final FileSession session;
  private final MirroredTree tree;

  /**
   * For each path of the last pass, parents first: whether it must be read again anyway, and its
   * device, inode and change time.
   */
  private DiskMap listed = new DiskMap();

  private volatile @Nullable CountingInputStream archive;

  /**
   * Holds the volume until it is closed. The volume may have an earlier copy, which is read first.
   */
  public DirectoryMirror(TrivetClient client, String volume, Path directory, InstantSource clock) {
    this.directory = directory;
    this.clock = clock;
    this.session = FileSession.open(client, volume, "trivet swarm adopt");
    try {
      this.tree = new MirroredTree(session);
    } catch (RuntimeException e) {
      session.close();
      throw e;
    }
  }

  /** How much of the directory the present pass has read. It may lag. */
  public long readBytes() {
    CountingInputStream reading = archive;
    return reading == null ? 0 : reading.getCount();
  }

  /**
   * Makes one pass, and returns the bytes of data that it has sent.
   *
   * @param isLast whether the volume must equal the directory afterwards
   * @throws dev.trivet.errors.TrivetException CHECK_FAILED if the directory changes in the last
   *     pass
   */
  public long copy(boolean isLast) throws IOException {
    Path scratch = Files.createTempDirectory("trivet-adopt");
    Path changed = scratch.resolve("changed");
    Path errors = scratch.resolve("errors");
    try {
      DiskMap now = list(isLast, errors);
      try (DiskMap before = listed) {
        listed = now;
        followRenames(before);
        tree.retain(path -> now.contains(ArchiveEntry.bytes(path)));
        writeChanged(before, changed);
      }
      long sent = send(changed, errors);
      if (isLast) {
        requireUnchanged(errors);
      }
      return sent;
    } finally {
      archive = null;
      Files.deleteIfExists(changed);
      Files.deleteIfExists(errors);
      Files.delete(scratch);
    }
  }

  private DiskMap list(boolean mustBeComplete, Path errors) throws IOException {
    long settledSeconds = clock.instant().getEpochSecond() - TIME_STEP_SECONDS;
    Process find = start(LIST, "sh", errors);
    DiskMap found = new DiskMap();
    try (Scanner records = new Scanner(find.getInputStream(), ISO_8859_1).useDelimiter("\0")) {
      while (records.hasNext()) {
        String[] fields = records.next().split(" ", 4);
        long changedSeconds = Long.parseLong(fields[2].replaceFirst(".*:(-?\\d+)\\..*", "$1"));
        // Tar recognizes a hard link only if all its names are in one archive.
        boolean isLinked = !fields[0].equals("d") && !fields[1].equals("1");
        found.put(
            ArchiveEntry.bytes(fields[3]),
            (isLinked || changedSeconds >= settledSeconds ? UNSURE : SETTLED)
                .concat(ArchiveEntry.bytes(fields[2])));
      }
      if (awaitExit(find) != 0 && (mustBeComplete || found.size() == 0)) {
        throw new IOException(firstError(errors, _ -> true).orElse("find failed"));
      }
      return found;
    } catch (IOException | RuntimeException e) {
      found.close();
      throw e;
    } finally {
      find.destroy();
    }
  }

  /**
   * A database renames its old log files, which need not be sent again. A wrong guess is harmless,
   * because a path with a new inode is read anyway.
   */
  private void followRenames(DiskMap before) {
    try (DiskMap left = new DiskMap()) {
      for (DiskMap.Entry old : before) {
        if (!inodeOf(old.value()).equals(inodeOf(listed.get(old.key())))) {
          left.put(inodeOf(old.value()), old.key());
        }
      }
      for (DiskMap.Entry entry : left.size() == 0 ? List.<DiskMap.Entry>of() : listed) {
        ByteString from = left.get(inodeOf(entry.value()));
        if (from != null && !inodeOf(entry.value()).equals(inodeOf(before.get(entry.key())))) {
          tree.tryToMove(from.toString(ISO_8859_1), entry.key().toString(ISO_8859_1));
        }
      }
    }
  }

  /** The device and inode in a value of {@link #listed}; empty for none. */
  private static ByteString inodeOf(@Nullable ByteString value) {
    return value == null
        ? ByteString.EMPTY
        : value.substring(1, value.toString(ISO_8859_1).lastIndexOf(':'));
  }

  private void writeChanged(DiskMap before, Path file) throws IOException {
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
      for (DiskMap.Entry entry : listed) {
        String path = entry.key().toString(ISO_8859_1);
        // The root keeps the archive from being empty.
        if (path.equals(".")
            || !tree.contains(path)
            || !SETTLED.concat(entry.value().substring(1)).equals(before.get(entry.key()))) {
          entry.key().writeTo(out);
          out.write(0);
        }
      }
    }
  }

  private long send(Path changed, Path errors) throws IOException {
    Process tar = start(ARCHIVE, changed.toString(), errors);
    try (InputStream output = tar.getInputStream()) {
      CountingInputStream counted = new CountingInputStream(output);
      archive = counted;
      long sent;
      try (TarReader reader = new TarReader(counted)) {
        sent = tree.update(reader);
      }
      Optional<String> error =
          awaitExit(tar) == 0
              ? Optional.empty()
              : firstError(errors, IN_USE.asPredicate().negate());
      if (error.isPresent()) {
        throw new IOException(error.get());
      }
      return sent;
    } finally {
      tar.destroy();
    }
  }

  private void requireUnchanged(Path errors) throws IOException {
    try (DiskMap now = list(/* mustBeComplete= */ true, errors)) {
      for (DiskMap.Entry entry : now) {
        String path = entry.key().toString(ISO_8859_1);
        ByteString before = listed.get(entry.key());
        // A removal changes its directory.
        if (before == null
            || !before.substring(1).equals(entry.value().substring(1))
            || !tree.contains(path)) {
          throw ErrorCode.CHECK_FAILED.exception(
              "%s in %s has changed during the copy; stop whatever writes there, and run the command again"
                  .formatted(ArchiveEntry.quoted(path), directory));
        }
      }
    }
  }

  private Process start(String script, String argument, Path errors) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder("sh", "-c", script, argument)
            .directory(directory.toFile())
            .redirectError(errors.toFile());
    // TAR_OPTIONS could exclude files, or even remove them.
    builder.environment().remove("TAR_OPTIONS");
    builder.environment().put("LC_ALL", "C");
    Process process = builder.start();
    process.getOutputStream().close();
    return process;
  }

  private static int awaitExit(Process process) {
    try {
      return process.waitFor();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.OUTCOME_UNKNOWN.exception("interrupted while waiting for a program", e);
    }
  }

  private static Optional<String> firstError(Path errors, Predicate<String> counts)
      throws IOException {
    try (Stream<String> lines = Files.lines(errors, ISO_8859_1)) {
      return lines.filter(counts).findFirst();
    }
  }

  @Override
  public void close() {
    session.close();
    tree.close();
    listed.close();
  }
}
