package dev.trivet.nio.internal;

import dev.trivet.nio.internal.vfs.Volume;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipal;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** The attributes of a file at one instant. */
public record VolumeAttributes(Volume volume, Attributes stored) implements PosixFileAttributes {
  /** Equal for the same file, also if two file systems have its volume open. */
  private record Key(Object volume, long inode) {}

  static FileTime time(long nanos) {
    return FileTime.from(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public FileTime lastModifiedTime() {
    return time(stored.getModifyTimeNanos());
  }

  @Override
  public FileTime lastAccessTime() {
    return time(stored.getAccessTimeNanos());
  }

  @Override
  public FileTime creationTime() {
    return stored.getBirthTimeNanos() == 0 ? lastModifiedTime() : time(stored.getBirthTimeNanos());
  }

  @Override
  public boolean isRegularFile() {
    return Modes.isRegular(stored);
  }

  @Override
  public boolean isDirectory() {
    return Modes.isDirectory(stored);
  }

  @Override
  public boolean isSymbolicLink() {
    return Modes.type(stored) == Modes.SYMBOLIC_LINK;
  }

  @Override
  public boolean isOther() {
    return !isRegularFile() && !isDirectory() && !isSymbolicLink();
  }

  @Override
  public long size() {
    return stored.getSizeBytes();
  }

  @Override
  public Object fileKey() {
    return new Key(volume.identity(), stored.getInode());
  }

  @Override
  public UserPrincipal owner() {
    return new Principals.User(stored.getUid());
  }

  @Override
  public GroupPrincipal group() {
    return new Principals.Group(stored.getGid());
  }

  @Override
  public Set<PosixFilePermission> permissions() {
    Set<PosixFilePermission> granted = EnumSet.allOf(PosixFilePermission.class);
    granted.removeIf(each -> (stored.getMode() & PosixView.bit(each)) == 0);
    return granted;
  }
}
