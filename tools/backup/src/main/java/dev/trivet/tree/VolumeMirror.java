package dev.trivet.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.DiskMap;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Xattr;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Changes a volume to match one version of a tree after another. It writes only the blocks that
 * differ, in place, and reads them back. Nothing else may change the volume.
 */
public final class VolumeMirror implements TreeTarget, AutoCloseable {
  /** A larger file is mostly holes, and replacing it is faster than walking through them. */
  private static final long MAX_UPDATED_BYTES = 1L << 40;

  private final FileSession session;
  private final VolumeWriter volume;
  private final BlockHashes blocks = new BlockHashes();

  /** Every path that the volume has had. */
  private final DiskMap paths = new DiskMap();

  /** The inodes that an entry of the present version has got. */
  private DiskMap updated = new DiskMap();

  /** Reads what the volume has, which may be an earlier copy. */
  public VolumeMirror(FileSession session) throws IOException {
    this.session = session;
    this.volume = new VolumeWriter(session);
    try (TreeWalk walk = new TreeWalk(SessionTree.root(session, /* wantsContent= */ true))) {
      for (TreeEntry entry = walk.next(); entry != null; entry = walk.next()) {
        var _ = paths.add(TreeEntry.bytes(entry.path()));
        if (entry.type() == Modes.REGULAR) {
          blocks.learn(entry.file());
        }
      }
    }
  }

  public boolean contains(String path) {
    return volume.find(path) != null;
  }

  /** If it is not, an update of another path may change this one. */
  public boolean isOnlyName(String path) {
    Attributes file = volume.find(path);
    return file != null && (Modes.isDirectory(file) || file.getLinks() == 1);
  }

  /** Null unless the path's parent is a directory. */
  private @Nullable Attributes parentOf(String path) {
    Attributes parent = volume.find(TreeEntry.parentOf(path));
    return parent != null && Modes.isDirectory(parent) ? parent : null;
  }

  /** Gives a regular file another path, if that has a directory. */
  public void tryToMove(String from, String to) {
    Attributes parent = parentOf(to);
    if (parent != null
        && volume.typeAt(from) == Modes.REGULAR
        && volume.typeAt(to) != Modes.DIRECTORY) {
      var _ = paths.add(TreeEntry.bytes(to));
      volume.link(parent, TreeEntry.nameOf(to), requireNonNull(volume.find(from)));
      volume.remove(from);
    }
  }

  /** Removes all other paths. */
  public void retain(Predicate<String> exists) {
    for (DiskMap.Entry entry : paths) {
      String path = entry.key().toString(ISO_8859_1);
      if (!path.equals(TreeEntry.ROOT) && !exists.test(path)) {
        volume.remove(path);
      }
    }
  }

  /** Returns the bytes that were sent. */
  @Override
  public long add(TreeEntry entry) throws IOException {
    Attributes parent = parentOf(entry.path());
    Attributes linked = entry.hardLink().isEmpty() ? null : volume.find(entry.hardLink());
    if (parent == null || (linked == null && !entry.hardLink().isEmpty())) {
      // That vanished while the tree was read. A later version has what is there then.
      volume.remove(entry.path());
      return LEFT_OUT;
    }
    var _ = paths.add(TreeEntry.bytes(entry.path()));
    ByteString name = TreeEntry.nameOf(entry.path());
    if (linked != null) {
      volume.link(parent, name, linked);
      return 0;
    }
    List<Xattr> xattrs = entry.file().xattrs();
    Attributes file = volume.find(entry.path());
    long oldSize = 0;
    if (file != null && canBecome(file, entry)) {
      oldSize = file.getSizeBytes();
      volume.replaceXattrs(file, xattrs);
    } else {
      volume.remove(parent, name);
      file = volume.make(parent, name, entry.attributes(), xattrs);
    }
    var _ = updated.add(DiskMap.bytes(file.getInode()));
    long sent =
        entry.type() == Modes.REGULAR
            ? blocks.write(volume.batch, file.getInode(), oldSize, entry.file())
            : 0;
    volume.setAttributes(file, entry.attributes(), xattrs);
    return sent;
  }

  /** Of two names that no longer share a file, only the first keeps it. */
  private boolean canBecome(Attributes old, TreeEntry entry) {
    return Modes.type(old) == entry.type()
        && (entry.isDirectory()
            || (entry.type() == Modes.REGULAR
                && old.getSizeBytes() <= MAX_UPDATED_BYTES
                && !updated.contains(DiskMap.bytes(old.getInode()))));
  }

  /** Ends a version, and reads back what it has changed. */
  @Override
  public void finish() {
    volume.finish();
    try (DiskMap written = updated) {
      updated = new DiskMap();
      boolean isRight = blocks.verify(session);
      for (DiskMap.Entry inode : written) {
        isRight &= hasExpectedAttributes(DiskMap.number(inode.key()));
      }
      if (!isRight) {
        throw ErrorCode.CHECK_FAILED.exception(
            "the volume does not hold what was just written to it");
      }
    }
  }

  private boolean hasExpectedAttributes(long inode) {
    Attributes expected = volume.attributesOf(inode);
    Attributes found = session.attributes(inode);
    return found.getMode() == expected.getMode()
        && found.getUid() == expected.getUid()
        && found.getGid() == expected.getGid()
        && found.getModifyTimeNanos() == expected.getModifyTimeNanos()
        && found.getSymlinkTarget().equals(expected.getSymlinkTarget())
        && (!Modes.isRegular(found) || found.getSizeBytes() == expected.getSizeBytes());
  }

  @Override
  public void close() {
    volume.close();
    blocks.close();
    paths.close();
    updated.close();
  }
}
