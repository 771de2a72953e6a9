package dev.trivet.nio.internal;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import dev.trivet.nio.internal.vfs.NameCodec;
import dev.trivet.posix.Modes;
import java.io.IOException;
import java.net.URI;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A path in a volume, with the syntax of Linux on every operating system. Immutable. */
final class VolumePath implements Path {
  private static final Splitter NAMES = Splitter.on('/').omitEmptyStrings();

  private final VolumeFileSystem fileSystem;

  /** None is empty. The empty path has none here, although it counts as one name. */
  private final List<String> names;

  private final String text;

  /** The exact target of the link that this path was read from; null for any other path. */
  private final @Nullable ByteString linkTarget;

  private VolumePath(VolumeFileSystem fileSystem, boolean isAbsolute, List<String> names) {
    this(fileSystem, isAbsolute, names, null);
  }

  private VolumePath(
      VolumeFileSystem fileSystem,
      boolean isAbsolute,
      List<String> names,
      @Nullable ByteString linkTarget) {
    this.fileSystem = fileSystem;
    this.names = List.copyOf(names);
    this.text = (isAbsolute ? "/" : "") + String.join("/", names);
    this.linkTarget = linkTarget;
  }

  /** As on a local disk, a link that is made from this path keeps final and repeated slashes. */
  static VolumePath ofLinkTarget(VolumeFileSystem fileSystem, ByteString target) {
    VolumePath plain = parse(fileSystem, NameCodec.decode(target));
    return new VolumePath(fileSystem, plain.isAbsolute(), plain.names, target);
  }

  ByteString asLinkTarget() {
    return linkTarget == null ? NameCodec.encode(text) : linkTarget;
  }

  static VolumePath parse(VolumeFileSystem fileSystem, String text) {
    return new VolumePath(
        fileSystem, text.startsWith("/"), NAMES.splitToList(NameCodec.canonical(text)));
  }

  static VolumePath of(Path path) {
    if (requireNonNull(path) instanceof VolumePath own) {
      return own;
    }
    throw new ProviderMismatchException(path + " is not a path of a volume");
  }

  private VolumePath with(boolean isAbsolute, List<String> others) {
    return new VolumePath(fileSystem, isAbsolute, others);
  }

  @Override
  public VolumeFileSystem getFileSystem() {
    return fileSystem;
  }

  @Override
  public boolean isAbsolute() {
    return text.startsWith("/");
  }

  @Override
  public @Nullable Path getRoot() {
    return isAbsolute() ? with(true, List.of()) : null;
  }

  @Override
  public @Nullable Path getFileName() {
    return getNameCount() == 0 ? null : getName(getNameCount() - 1);
  }

  @Override
  public @Nullable Path getParent() {
    return switch (names.size()) {
      case 0 -> null;
      case 1 -> getRoot();
      default -> with(isAbsolute(), names.subList(0, names.size() - 1));
    };
  }

  @Override
  public int getNameCount() {
    return text.isEmpty() ? 1 : names.size();
  }

  @Override
  public Path getName(int index) {
    return subpath(index, index + 1);
  }

  @Override
  public Path subpath(int begin, int end) {
    checkArgument(
        0 <= begin && begin < end && end <= getNameCount(),
        "'%s' has no names from %s to %s",
        text,
        begin,
        end);
    return text.isEmpty() ? this : with(false, names.subList(begin, end));
  }

  @Override
  public boolean startsWith(Path other) {
    if (!fileSystem.equals(other.getFileSystem())) {
      return false;
    }
    String start = other.toString();
    return text.equals(start)
        || (!start.isEmpty() && text.startsWith(start.equals("/") ? start : start + "/"));
  }

  @Override
  public boolean endsWith(Path other) {
    if (!fileSystem.equals(other.getFileSystem())) {
      return false;
    }
    String end = other.toString();
    return text.equals(end) || (!end.isEmpty() && text.endsWith("/" + end));
  }

  @Override
  public VolumePath normalize() {
    List<String> normal = new ArrayList<>();
    for (String name : names) {
      boolean isUp = name.equals("..");
      if (isUp && !normal.isEmpty() && !normal.getLast().equals("..")) {
        normal.removeLast();
      } else if (!name.equals(".") && !(isUp && isAbsolute())) {
        normal.add(name);
      }
    }
    return with(isAbsolute(), normal);
  }

  @Override
  public Path resolve(Path other) {
    List<String> joined = new ArrayList<>(names);
    joined.addAll(of(other).names);
    return other.isAbsolute() ? other : with(isAbsolute(), joined);
  }

  @Override
  public Path relativize(Path other) {
    checkArgument(
        of(other).isAbsolute() == isAbsolute(),
        "only one of '%s' and '%s' is absolute",
        this,
        other);
    if (text.isEmpty()) {
      return other;
    }
    List<String> from = normalize().names;
    List<String> to = of(other).normalize().names;
    int common = 0;
    while (common < Math.min(from.size(), to.size()) && from.get(common).equals(to.get(common))) {
      common++;
    }
    checkArgument(from.lastIndexOf("..") < common, "no path leads from '%s' to '%s'", this, other);
    List<String> steps = new ArrayList<>(Collections.nCopies(from.size() - common, ".."));
    steps.addAll(to.subList(common, to.size()));
    return with(false, steps);
  }

  @Override
  public URI toUri() {
    String absolute = toAbsolutePath().toString();
    boolean needsSlash = !absolute.endsWith("/") && isDirectory();
    return fileSystem.root.withPath(needsSlash ? absolute + "/" : absolute).toUri();
  }

  private boolean isDirectory() {
    try {
      return Files.isDirectory(this);
    } catch (ClosedFileSystemException e) {
      return false;
    }
  }

  @Override
  public Path toAbsolutePath() {
    return isAbsolute() ? this : with(true, names);
  }

  @Override
  public Path toRealPath(LinkOption... options) throws IOException {
    if (VolumeProvider.follows(options)) {
      return parse(fileSystem, fileSystem.inodes.realPath(text));
    }
    fileSystem.inodes.attributes(text, false);
    Path real = with(true, List.of());
    for (String name : names) {
      if (name.equals("..")
          && !real.endsWith("..")
          && Modes.isDirectory(fileSystem.inodes.attributes(real.toString(), false))) {
        real = Objects.requireNonNullElse(real.getParent(), real);
      } else if (!name.equals(".")) {
        real = real.resolve(name);
      }
    }
    return real;
  }

  @Override
  public WatchKey register(
      WatchService watcher, WatchEvent.Kind<?>[] kinds, WatchEvent.Modifier... modifiers)
      throws IOException {
    if (requireNonNull(watcher) instanceof VolumeWatchService service) {
      return service.register(this, List.of(kinds), List.of(modifiers));
    }
    throw new ProviderMismatchException("the watch service belongs to another file system");
  }

  @Override
  public int compareTo(Path other) {
    return text.compareTo(((VolumePath) other).text);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof VolumePath path
        && fileSystem.equals(path.fileSystem)
        && text.equals(path.text);
  }

  @Override
  public int hashCode() {
    return text.hashCode();
  }

  @Override
  public String toString() {
    return text;
  }
}
