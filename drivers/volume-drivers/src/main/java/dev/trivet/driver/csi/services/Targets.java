package dev.trivet.driver.csi.services;

import dev.trivet.driver.docker.DriverCore;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.mount.kernel.BindMounts;
import dev.trivet.mount.kernel.Mounts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The directories at which volumes are published. Each is a bind mount of the volume's one mount on
 * this server, which ends with its last bind mount.
 *
 * <p>The kernel's mount table is the only record, so a repeated call or a new driver cannot
 * miscount. A mounted directory is never accessed, because it may be dead or hang. Thread-safe.
 */
public final class Targets {
  private static final Pattern POD_TARGET =
      Pattern.compile("(.+)/pods/[^/]+/volumes/[^/]+/[^/]+/mount");

  /** Which other targets on this server may have the volume. */
  enum Sharing {
    NONE,
    EXISTING_PODS,
    ANY
  }

  private final DriverCore core;
  private final Path root;
  private final Duration limit;
  private final Consumer<List<Path>> podCheck;
  private final NamedLocks locks = new NamedLocks();

  /** Also takes a check, which throws if one of the given targets belongs to a deleted pod. */
  public Targets(DriverCore core, Path root, Duration limit, Consumer<List<Path>> podCheck) {
    this.core = core;
    this.root = root;
    this.limit = limit;
    this.podCheck = podCheck;
  }

  /** Returns only if a working mount is at the target. A failure leaves no new directory there. */
  void publish(String volume, Path given, Set<String> restrictions, Sharing sharing)
      throws IOException {
    Path target = canonical(given);
    try (var _ = locks.lock("path " + target);
        var _ = locks.lock("volume " + volume)) {
      BindMounts.Entry existing = BindMounts.table().get(target);
      if (existing != null) {
        requireSame(existing, volume, restrictions);
        return;
      }
      if (Files.isSymbolicLink(target) || Mounts.deviceAt(target) != null) {
        throw Arguments.invalid(
            target + " is a symbolic link or another file system's mount point");
      }
      requireParent(target);
      var _ = core.mount(volume, limit);
      try {
        if (sharing == Sharing.NONE && isPublished(volume)) {
          throw ErrorCode.VOLUME_IN_USE.exception(
              "another pod on this server still has volume " + volume);
        }
        if (sharing == Sharing.EXISTING_PODS) {
          podCheck.accept(targetsOf(volume));
        }
        bind(volume, target, restrictions);
      } catch (IOException | RuntimeException e) {
        unmountIfUnused(volume);
        throw e;
      }
    }
  }

  /**
   * Kubelet creates a target's parent. If that is missing here, a mount would exist only in the
   * driver's container, and the pod would write to the server's own disk.
   */
  private static void requireParent(Path target) {
    Path parent = Objects.requireNonNull(target.getParent());
    if (!Files.isDirectory(parent)) {
      Matcher ofPod = POD_TARGET.matcher(target.toString());
      throw Arguments.invalid(
          "the driver cannot see "
              + parent
              + ": set the chart's driver.kubeletDir (--kubelet-dir) to "
              + (ofPod.matches() ? ofPod.group(1) : "kubelet's root directory")
              + ", in which pods must not be a symbolic link");
    }
  }

  private void requireSame(BindMounts.Entry existing, String volume, Set<String> restrictions)
      throws IOException {
    Path target = existing.directory();
    if (!existing.volume().equals(volume)) {
      throw ErrorCode.ENTRY_EXISTS.exception(
          "volume " + existing.volume() + " is published at " + target);
    }
    // A new mount would not reach running containers, and would hide that they need replacing.
    if (isDead(existing)) {
      throw ErrorCode.SESSION_EXPIRED.exception(
          "the mount at " + target + " is dead; its pod must be replaced");
    }
    if (!source(volume).restrictedBy(restrictions).equals(existing.restrictions())) {
      throw ErrorCode.ENTRY_EXISTS.exception(
          "volume " + volume + " is published at " + target + " with other options");
    }
  }

  private void bind(String volume, Path target, Set<String> restrictions) throws IOException {
    BindMounts.Entry source = source(volume);
    if (!Files.isDirectory(target)) {
      Files.createDirectory(target);
    }
    try {
      // No volume name begins with a dot.
      BindMounts.bind(source, target, restrictions, root.resolve(".bind").resolve(volume));
    } catch (IOException e) {
      var _ = target.toFile().delete();
      throw e;
    }
    if (!source.device().equals(Mounts.deviceAt(target))) {
      BindMounts.remove(target);
      throw unmounted(volume);
    }
  }

  private BindMounts.Entry source(String volume) throws IOException {
    BindMounts.Entry source = BindMounts.table().get(root.resolve(volume));
    if (source == null) {
      throw unmounted(volume);
    }
    return source;
  }

  private static TrivetException unmounted(String volume) {
    return ErrorCode.LOCAL_IO.exception(
        "volume " + volume + " was unmounted while it was being published");
  }

  /** After the last target, returns once another server can mount the volume. */
  void unpublish(String volume, Path given) throws IOException {
    Path target = canonical(given);
    try (var _ = locks.lock("path " + target);
        var _ = locks.lock("volume " + volume)) {
      BindMounts.Entry existing = BindMounts.table().get(target);
      try {
        if (existing == null && Files.isDirectory(target, LinkOption.NOFOLLOW_LINKS)) {
          Files.delete(target);
        } else if (existing != null && existing.volume().equals(volume)) {
          BindMounts.remove(target);
        }
      } finally {
        if (DriverCore.isVolumeName(volume)) {
          unmountIfUnused(volume);
        }
      }
    }
  }

  private void unmountIfUnused(String volume) throws IOException {
    // Before Linux 5.8, a table that changes while it is read can lack a line.
    for (int reading = 0; reading < 2; reading++) {
      if (isPublished(volume)) {
        return;
      }
    }
    core.unmount(volume, limit);
    // Names are never reused, so the directories would pile up.
    var _ = root.resolve(volume).toFile().delete();
  }

  private boolean isPublished(String volume) throws IOException {
    return !targetsOf(volume).isEmpty();
  }

  private List<Path> targetsOf(String volume) throws IOException {
    Map<Path, BindMounts.Entry> table = BindMounts.table();
    Path own = root.resolve(volume);
    BindMounts.Entry source = table.get(own);
    // The mount itself appears more than once if a directory above it is mounted in two places.
    Path tail = own.subpath(Math.max(0, own.getNameCount() - 3), own.getNameCount());
    return table.values().stream()
        .filter(each -> source != null && each.device().equals(source.device()))
        .map(BindMounts.Entry::directory)
        .filter(directory -> !directory.endsWith(tail))
        .toList();
  }

  /** Null unless a volume is published there. */
  BindMounts.@Nullable Entry find(Path given) throws IOException {
    return BindMounts.table().get(canonical(given));
  }

  boolean isDead(BindMounts.Entry target) throws IOException {
    return isDead(target, BindMounts.table());
  }

  private boolean isDead(BindMounts.Entry target, Map<Path, BindMounts.Entry> table) {
    BindMounts.Entry source = table.get(root.resolve(target.volume()));
    return source == null
        || !source.device().equals(target.device())
        || !core.isServed(target.volume());
  }

  /** The directories with a Trivet mount that this driver does not serve, or no longer can. */
  public List<Path> notServed(Predicate<Path> filter) throws IOException {
    Map<Path, BindMounts.Entry> table = BindMounts.table();
    List<Path> found = new ArrayList<>();
    for (BindMounts.Entry each : table.values()) {
      // Checked twice, because it may just have been published or unpublished.
      if (filter.test(each.directory())
          && isDead(each, table)
          && isDead(each)
          && each.equals(BindMounts.table().get(each.directory()))) {
        found.add(each.directory());
      }
    }
    return found;
  }

  /** The path as in the mount table. */
  private Path canonical(Path path) throws IOException {
    Path parent = Objects.requireNonNull(path.getParent());
    Path real =
        (Files.exists(parent) ? parent.toRealPath() : canonical(parent))
            .resolve(path.getFileName());
    if (real.startsWith(root) || root.startsWith(real)) {
      throw Arguments.invalid(path + " overlaps the driver's own directory " + root);
    }
    return real;
  }
}
