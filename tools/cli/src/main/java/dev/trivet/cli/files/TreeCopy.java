package dev.trivet.cli.files;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;

import com.google.common.base.Splitter;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.cli.TransferSummary;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies files and trees between file systems, with their permissions and modification times.
 *
 * <p>Only the links that the user has named are followed. So a tree cannot make the copy read or
 * write anything outside it, even through the links of an earlier copy.
 */
final class TreeCopy {
  private static final FileAttribute<?> PRIVATE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

  private final ProgressBar progress;
  private final boolean keepsOwners;
  private final Consumer<String> warnings;
  private final TransferSummary.Builder summary = TransferSummary.newBuilder();
  private final byte[] buffer = new byte[256 << 10];
  private long skipped;

  TreeCopy(ProgressBar progress, boolean keepsOwners, Consumer<String> warnings) {
    this.progress = progress;
    this.keepsOwners = keepsOwners;
    this.warnings = warnings;
  }

  TransferSummary summary() {
    return summary.build();
  }

  /** How many sockets, pipes and devices were left out. */
  long skipped() {
    return skipped;
  }

  /** Null if there is no such file. Unlike {@link Files#exists}, it reports other errors. */
  static @Nullable PosixFileAttributes find(Path path, LinkOption... options) throws IOException {
    try {
      return Files.readAttributes(path, PosixFileAttributes.class, options);
    } catch (NoSuchFileException _) {
      return null;
    }
  }

  /** The entry of a directory that has a file's name. Only a URI carries bytes of any encoding. */
  static Path namesake(Path directory, Path file) {
    String name = String.valueOf(file.getFileName());
    if (name.matches("[\\p{ASCII}&&[^?]]+")) {
      return directory.resolve(name);
    }
    String escaped =
        Splitter.on('/').omitEmptyStrings().splitToList(file.toUri().getRawPath()).getLast();
    FileSystem files = directory.getFileSystem();
    return directory.resolve(
        requireNonNull(
            files
                .provider()
                .getPath(URI.create(files.getPath("/").toUri() + escaped))
                .getFileName()));
  }

  /** Adds a source's size to the progress bar. */
  void expect(Path source) throws IOException {
    if (progress.isShown()) {
      Files.walkFileTree(
          Files.isDirectory(source) ? source.toRealPath() : source,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
              progress.expect(attributes.isRegularFile() ? attributes.size() : 0);
              return FileVisitResult.CONTINUE;
            }
          });
    }
  }

  void stream(InputStream in, Path target) throws IOException {
    writeFile(in, null, prepare(target, true));
  }

  /** Copies a file or a tree. If the target is a link, it is followed only if the user named it. */
  void copy(Path source, Path named, boolean followsTarget) throws IOException {
    PosixFileAttributes old = followsTarget ? find(named) : null;
    if (Files.readAttributes(source, BasicFileAttributes.class).isDirectory()) {
      Files.walkFileTree(source.toRealPath(), new Walk(prepare(named, followsTarget)));
      return;
    }
    try (InputStream in = Files.newInputStream(source)) {
      if (old != null && old.isOther()) {
        try (FileChannel device = FileChannel.open(named, WRITE)) {
          transfer(in, device);
        }
        count();
      } else {
        writeFile(in, source, prepare(named, followsTarget));
      }
    }
  }

  private static Path prepare(Path target, boolean follows) throws IOException {
    if (find(target) != null) {
      return follows ? target.toRealPath() : target;
    }
    Files.createDirectories(requireNonNull(target.toAbsolutePath().getParent()));
    return target;
  }

  private void writeFile(InputStream in, @Nullable Path source, Path target) throws IOException {
    PosixFileAttributes old = requireNoDirectory(target);
    boolean replacesFile = old != null && old.isRegularFile();
    // As with cp, a file that is overwritten keeps its permissions and its owner.
    Path model = replacesFile ? target : source;
    Path part = temporary(target);
    try (Closeable _ = () -> Files.deleteIfExists(part)) {
      try (FileChannel out =
          model == null
              ? FileChannel.open(part, WRITE, CREATE_NEW)
              : FileChannel.open(part, Set.of(WRITE, CREATE_NEW), PRIVATE)) {
        transfer(in, out);
        if (replacesFile) {
          out.force(true);
        }
      }
      if (keepsOwners && source != null) {
        copyOwner(source, part);
      } else if (replacesFile) {
        copyOwner(target, part);
      }
      if (source != null) {
        Files.setLastModifiedTime(part, Files.getLastModifiedTime(source));
      }
      if (model != null) {
        Files.setPosixFilePermissions(part, Files.getPosixFilePermissions(model));
      }
      Files.move(part, target, ATOMIC_MOVE);
    } catch (IOException e) {
      throw naming(target, part, e);
    }
    count();
  }

  /** The user knows nothing of the temporary file. */
  private static IOException naming(Path target, Path part, IOException error) {
    if (error instanceof FileSystemException named && !part.toString().equals(named.getFile())) {
      return error;
    }
    IOException renamed =
        new FileSystemException(target.toString(), null, FileErrors.reason(error));
    renamed.initCause(error.getCause());
    return renamed;
  }

  private void transfer(InputStream in, FileChannel target) throws IOException {
    OutputStream out = Channels.newOutputStream(target);
    for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
      out.write(buffer, 0, count);
      progress.advance(count);
      summary.setCopiedBytes(summary.getCopiedBytes() + count);
    }
  }

  private void copyLink(Path source, Path target) throws IOException {
    var _ = requireNoDirectory(target);
    Path part = temporary(target);
    try (Closeable _ = () -> Files.deleteIfExists(part)) {
      Links.create(part, Links.read(source));
      if (keepsOwners) {
        copyOwner(source, part, NOFOLLOW_LINKS);
      }
      Files.move(part, target, ATOMIC_MOVE);
    }
    count();
  }

  private static @Nullable PosixFileAttributes requireNoDirectory(Path target) throws IOException {
    PosixFileAttributes old = find(target, NOFOLLOW_LINKS);
    if (old != null && old.isDirectory()) {
      throw ErrorCode.IS_A_DIRECTORY.exception(
          "cannot replace the directory " + target + " with a file");
    }
    return old;
  }

  private static Path temporary(Path target) {
    return target.resolveSibling(
        ".trivet-" + Long.toHexString(ThreadLocalRandom.current().nextLong()) + ".part");
  }

  private static void copyOwner(Path source, Path target, LinkOption... options)
      throws IOException {
    for (String id : List.of("unix:uid", "unix:gid")) {
      Files.setAttribute(target, id, Files.getAttribute(source, id, options), NOFOLLOW_LINKS);
    }
  }

  private void count() {
    summary.setCopied(summary.getCopied() + 1);
  }

  private record Directory(Path target, boolean isNew) {}

  private final class Walk extends SimpleFileVisitor<Path> {
    private final Path root;
    private final Deque<Directory> open = new ArrayDeque<>();

    Walk(Path root) {
      this.root = root;
    }

    private Path targetOf(Path source) {
      return open.isEmpty() ? root : namesake(open.getLast().target(), source);
    }

    @Override
    public FileVisitResult preVisitDirectory(Path source, BasicFileAttributes attributes)
        throws IOException {
      Path target = targetOf(source);
      PosixFileAttributes old = find(target, NOFOLLOW_LINKS);
      if (old == null) {
        // The final permissions as far as possible, in case this copy is stopped and repeated.
        Set<PosixFilePermission> permissions = PosixFilePermissions.fromString("rwx------");
        permissions.addAll(Files.getPosixFilePermissions(source));
        Files.createDirectory(target, PosixFilePermissions.asFileAttribute(permissions));
      } else if (!old.isDirectory()) {
        throw ErrorCode.NOT_A_DIRECTORY.exception("cannot replace " + target + " with a directory");
      }
      open.addLast(new Directory(target, old == null));
      return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFile(Path source, BasicFileAttributes attributes)
        throws IOException {
      if (attributes.isSymbolicLink()) {
        copyLink(source, targetOf(source));
      } else if (attributes.isRegularFile()) {
        try (InputStream in = Files.newInputStream(source, NOFOLLOW_LINKS)) {
          writeFile(in, source, targetOf(source));
        }
      } else {
        skipped++;
        warnings.accept("skipped " + source + ", which is a socket, a pipe or a device");
      }
      return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult postVisitDirectory(Path source, @Nullable IOException error)
        throws IOException {
      if (error != null) {
        throw error;
      }
      Directory done = open.removeLast();
      // A directory that the user has named, such as the current one, keeps its owner.
      if (keepsOwners && (done.isNew() || !open.isEmpty())) {
        copyOwner(source, done.target());
      }
      if (done.isNew()) {
        Files.setLastModifiedTime(done.target(), Files.getLastModifiedTime(source));
        Files.setAttribute(done.target(), "unix:mode", Files.getAttribute(source, "unix:mode"));
      }
      count();
      return FileVisitResult.CONTINUE;
    }
  }
}
