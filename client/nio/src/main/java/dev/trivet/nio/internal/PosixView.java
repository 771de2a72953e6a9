package dev.trivet.nio.internal;

import static java.util.Objects.requireNonNull;

import dev.trivet.proto.files.SetAttributes;
import java.io.IOException;
import java.nio.file.ProviderMismatchException;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The views {@code basic}, {@code owner} and {@code posix}. */
record PosixView(String name, VolumePath path, boolean follows) implements PosixFileAttributeView {
  static int bit(PosixFilePermission permission) {
    return switch (permission) {
      case OWNER_READ -> 0400;
      case OWNER_WRITE -> 0200;
      case OWNER_EXECUTE -> 0100;
      case GROUP_READ -> 040;
      case GROUP_WRITE -> 020;
      case GROUP_EXECUTE -> 010;
      case OTHERS_READ -> 4;
      case OTHERS_WRITE -> 2;
      case OTHERS_EXECUTE -> 1;
    };
  }

  static int mode(Set<?> permissions) {
    return permissions.stream().mapToInt(each -> bit((PosixFilePermission) each)).sum();
  }

  /** The permissions of a new file, before the umask. */
  static int initialMode(int preset, FileAttribute<?>... attributes) {
    int mode = preset;
    for (FileAttribute<?> attribute : attributes) {
      if (!Set.of("posix:permissions", "unix:permissions").contains(attribute.name())) {
        throw new UnsupportedOperationException(
            "'" + attribute.name() + "' cannot be an initial attribute");
      }
      mode = mode((Set<?>) attribute.value());
    }
    return mode;
  }

  @Override
  public VolumeAttributes readAttributes() throws IOException {
    VolumeFileSystem files = path.getFileSystem();
    return new VolumeAttributes(files.volume, files.inodes.existing(path.toString(), follows));
  }

  /** A time outside the years 1677 to 2262 becomes the nearest that can be stored. */
  @Override
  public void setTimes(
      @Nullable FileTime modified, @Nullable FileTime accessed, @Nullable FileTime created)
      throws IOException {
    SetAttributes.Builder change = SetAttributes.newBuilder();
    if (modified != null) {
      change.setModifyTimeNanos(modified.to(TimeUnit.NANOSECONDS));
    }
    if (accessed != null) {
      change.setAccessTimeNanos(accessed.to(TimeUnit.NANOSECONDS));
    }
    if (created != null) {
      change.setBirthTimeNanos(created.to(TimeUnit.NANOSECONDS));
    }
    if (modified != null || accessed != null || created != null) {
      set(change);
    }
  }

  @Override
  public void setPermissions(Set<PosixFilePermission> permissions) throws IOException {
    set(SetAttributes.newBuilder().setMode(mode(permissions)));
  }

  @Override
  public UserPrincipal getOwner() throws IOException {
    return readAttributes().owner();
  }

  @Override
  public void setOwner(UserPrincipal owner) throws IOException {
    if (!(requireNonNull(owner) instanceof Principals.User user)) {
      throw new ProviderMismatchException(owner + " is not a user of a volume");
    }
    set(SetAttributes.newBuilder().setUid(user.id()));
  }

  @Override
  public void setGroup(GroupPrincipal group) throws IOException {
    if (!(requireNonNull(group) instanceof Principals.Group known)) {
      throw new ProviderMismatchException(group + " is not a group of a volume");
    }
    set(SetAttributes.newBuilder().setGid(known.id()));
  }

  void set(SetAttributes.Builder change) throws IOException {
    path.getFileSystem().inodes.set(path.toString(), follows, change);
  }
}
