package dev.trivet.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import com.google.common.annotations.VisibleForTesting;
import com.google.common.io.CountingInputStream;
import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.DiskMap;
import dev.trivet.posix.Modes;
import dev.trivet.tree.FileSession;
import dev.trivet.tree.TreeCopy;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeTarget;
import dev.trivet.tree.VolumeMirror;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes a volume equal a local directory in several passes, of which only the last needs the
 * directory to be at rest. A pass reads every file that is not settled, sends the blocks that
 * differ, and reads those back. GNU find and tar read the directory, because Java cannot list names
 * in any encoding, nor read holes and ACLs. Confined to one thread, except for {@link #readBytes}.
 *
 * <p>An unchanged listing alone proves nothing. A path is settled only while all of this holds:
 *
 * <ul>
 *   <li>An archive has delivered it with the listed change time, and its listing is the same since.
 *   <li>That time was old already, so no write was under way, and the next one sets another time.
 *   <li>Its file system sets that time for a store into a clean page of a mapping, and was synced
 *       before the file was read.
 *   <li>It is its file's only name, in the directory and in the volume.
 * </ul>
 */
public final class DirectoryMirror implements AutoCloseable {
  private static final String LIST =
      "exec find . -ignore_readdir_race ! -type s -printf '%y %n %D:%i:%s:%C@ %p\\0'";

  /** Syncs the file system of a path, and fails unless that is known to keep change times. */
  private static final String SYNC =
      "case $(stat -f -c %T \"$0\") in ext2/ext3|xfs|btrfs) exec sync -f \"$0\";; *) exit 1;; esac";

  private static final String ARCHIVE =
      "exec tar --create --file=- --format=posix --numeric-owner --sparse --xattrs --xattrs-exclude=security.selinux --acls"
          + " --no-recursion --null --no-unquote --files-from=\"$0\"";

  /** What tar says of files that are in use. The next pass finds each of them changed. */
  private static final Pattern IN_USE =
      Pattern.compile(
          "No such file or directory$|Not a directory$|file changed as we read it$|File shrank by|File removed before|socket ignored$|Exiting with failure status");

  /** A write sets the change time when it begins, and a large one may go on for a while. */
  private static final Duration QUIET = Duration.ofMinutes(1);

  /** What is known of a listed path. */
  private enum State {
    /** It must be read in this pass and in the next. */
    UNSTEADY,
    /** It must be read in this pass, which may settle it. */
    STEADY,
    /** This pass has read it as it was listed, and the next one must read it again. */
    READ,
    SETTLED
  }

  /**
   * A path's state, and how it was listed.
   *
   * @param stamp DEVICE:INODE:SIZE:CHANGE_TIME
   */
  private record Listed(State state, String stamp) {
    @SuppressWarnings("EnumOrdinal") // The bytes do not outlive the process.
    static Listed of(ByteString bytes) {
      return new Listed(State.values()[bytes.byteAt(0)], bytes.substring(1).toString(ISO_8859_1));
    }

    /** Its length does not depend on the state, so a map keeps its order. */
    @SuppressWarnings("EnumOrdinal") // The bytes do not outlive the process.
    ByteString in(State other) {
      return TreeEntry.bytes((char) other.ordinal() + stamp);
    }

    String device() {
      return stamp.substring(0, stamp.indexOf(':'));
    }

    long changeTimeNanos() {
      return new BigDecimal(stamp.substring(stamp.lastIndexOf(':') + 1))
          .movePointRight(9)
          .longValue();
    }

    boolean describes(TreeEntry entry) {
      return entry.attributes().getChangeTimeNanos() == changeTimeNanos()
          && (entry.type() != Modes.REGULAR
              || !entry.hardLink().isEmpty()
              || stamp.split(":", 4)[2].equals(Long.toString(entry.attributes().getSizeBytes())));
    }
  }

  private final Path directory;
  private final InstantSource clock;
  private final FileSession session;
  private final VolumeMirror tree;

  /** The {@link Listed} of each path of the last pass, parents first. */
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
      this.tree = new VolumeMirror(session);
    } catch (IOException e) {
      session.close();
      throw new UncheckedIOException(e);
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
    return copy(isLast, () -> {});
  }

  /** Like {@link #copy(boolean)}, with an action between the listing and the reading. */
  @VisibleForTesting
  public long copy(boolean isLast, Runnable afterListing) throws IOException {
    Path scratch = Files.createTempDirectory("trivet-adopt");
    Path changed = scratch.resolve("changed");
    Path errors = scratch.resolve("errors");
    try {
      Map<String, String> devices = new HashMap<>();
      DiskMap now = list(isLast, devices, errors);
      try (DiskMap before = listed) {
        listed = now;
        followRenames(before);
        tree.retain(path -> now.contains(TreeEntry.bytes(path)));
        writeChanged(before, changed);
      }
      afterListing.run();
      Set<String> synced = new HashSet<>();
      for (Map.Entry<String, String> device : devices.entrySet()) {
        if (sync(directory, device.getValue())) {
          synced.add(device.getKey());
        }
      }
      long sent = send(changed, synced, errors);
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

  /** Whether a later pass skips the unchanged files of this directory's own file system. */
  public static boolean skipsUnchangedFiles(Path directory) throws IOException {
    return sync(directory, ".");
  }

  private static boolean sync(Path directory, String path) throws IOException {
    // An argument could not have a name in any encoding.
    Process process =
        new ProcessBuilder("xargs", "-0", "sh", "-c", SYNC)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    try (OutputStream input = process.getOutputStream()) {
      TreeEntry.bytes(path).writeTo(input);
    }
    return awaitExit(process) == 0;
  }

  /**
   * Lists the directory.
   *
   * @param devices gets a path on each device
   */
  private DiskMap list(boolean mustBeComplete, Map<String, String> devices, Path errors)
      throws IOException {
    long quietSinceNanos = TimeUnit.MILLISECONDS.toNanos(clock.millis()) - QUIET.toNanos();
    Process find = start(LIST, "sh", errors);
    DiskMap found = new DiskMap();
    try (Scanner records = new Scanner(find.getInputStream(), ISO_8859_1).useDelimiter("\0")) {
      while (records.hasNext()) {
        String[] fields = records.next().split(" ", 4);
        Listed file = new Listed(State.UNSTEADY, fields[2]);
        // Tar recognizes a hard link only if all its names are in one archive.
        boolean isLinked = !fields[0].equals("d") && !fields[1].equals("1");
        boolean isSteady = !isLinked && file.changeTimeNanos() < quietSinceNanos;
        found.put(TreeEntry.bytes(fields[3]), file.in(isSteady ? State.STEADY : State.UNSTEADY));
        if (fields[0].equals("d") || fields[0].equals("f")) {
          devices.putIfAbsent(file.device(), fields[3]);
        }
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
    if (value == null) {
      return ByteString.EMPTY;
    }
    String stamp = Listed.of(value).stamp();
    return TreeEntry.bytes(stamp.substring(0, stamp.indexOf(':', stamp.indexOf(':') + 1)));
  }

  private void writeChanged(DiskMap before, Path file) throws IOException {
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
      for (DiskMap.Entry entry : listed) {
        String path = entry.key().toString(ISO_8859_1);
        Listed now = Listed.of(entry.value());
        ByteString settled = now.in(State.SETTLED);
        // The root keeps the archive from being empty.
        if (!path.equals(".")
            && now.state() == State.STEADY
            && settled.equals(before.get(entry.key()))
            && tree.contains(path)) {
          listed.put(entry.key(), settled);
        } else {
          entry.key().writeTo(out);
          out.write(0);
        }
      }
    }
  }

  private long send(Path changed, Set<String> synced, Path errors) throws IOException {
    Process tar = start(ARCHIVE, changed.toString(), errors);
    try (InputStream output = tar.getInputStream()) {
      CountingInputStream counted = new CountingInputStream(output);
      archive = counted;
      long sent;
      try (TarReader reader = new TarReader(counted, 0)) {
        sent = TreeCopy.run(reader, notingReads(synced)).dataBytes();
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

  private TreeTarget notingReads(Set<String> synced) {
    return new TreeTarget() {
      @Override
      public long add(TreeEntry entry) throws IOException {
        long sent = tree.add(entry);
        if (sent != LEFT_OUT) {
          noteRead(entry, synced);
        }
        return sent;
      }

      @Override
      public void finish() {
        tree.finish();
      }
    };
  }

  private void noteRead(TreeEntry entry, Set<String> synced) {
    String path = entry.path();
    ByteString key = TreeEntry.bytes(path);
    Listed file = Listed.of(requireNonNull(listed.get(key)));
    if (file.describes(entry)) {
      boolean isSettled =
          file.state() == State.STEADY && synced.contains(file.device()) && tree.isOnlyName(path);
      listed.put(key, file.in(isSettled ? State.SETTLED : State.READ));
    }
  }

  private void requireUnchanged(Path errors) throws IOException {
    try (DiskMap now = list(/* mustBeComplete= */ true, new HashMap<>(), errors)) {
      for (DiskMap.Entry entry : now) {
        String path = entry.key().toString(ISO_8859_1);
        Listed file = Listed.of(entry.value());
        ByteString before = listed.get(entry.key());
        boolean isCopied =
            file.in(State.SETTLED).equals(before) || file.in(State.READ).equals(before);
        // A removal changes its directory.
        if (!isCopied || !tree.contains(path)) {
          throw ErrorCode.CHECK_FAILED.exception(
              "%s in %s has changed during the copy; stop whatever writes there, and run the command again"
                  .formatted(TreeEntry.quoted(path), directory));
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
    tree.close();
    session.close();
    listed.close();
  }
}
