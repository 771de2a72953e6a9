package dev.trivet.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.DiskMap;
import dev.trivet.posix.Modes;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.DirectoryEntry;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.SetXattr;
import dev.trivet.proto.files.Xattr;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Changes a volume to match the entries of one archive after another. It knows the volume's files
 * from temporary maps, so nothing else may change them. A path is "." or begins with "./". Confined
 * to one thread.
 */
final class MirroredTree implements AutoCloseable {
  private static final String ROOT = ".";
  private static final long REMOVED = 0;

  /** A larger file is mostly holes, and replacing it is faster than walking through them. */
  private static final long MAX_UPDATED_BYTES = 1L << 40;

  private final FileSession session;
  private final ImportBatch batch;
  private final BlockHashes blocks = new BlockHashes();

  /** The inode of each path. */
  private final DiskMap paths = new DiskMap();

  /**
   * The attributes of each inode. Its bytes of extended attributes only tell whether it has any.
   */
  private final DiskMap inodes = new DiskMap();

  /** How many paths each inode has. */
  private final DiskMap nameCounts = new DiskMap();

  /** The inodes that an entry of the present archive has got. */
  private DiskMap updated = new DiskMap();

  /** Reads what the volume has, which may be an earlier copy. */
  MirroredTree(FileSession session) {
    this.session = session;
    this.batch = new ImportBatch(session);
    learn(ROOT, session.attributes(FileSession.ROOT));
  }

  private void learn(String path, Attributes attributes) {
    if (ArchiveEntry.type(attributes) == Modes.REGULAR
        && !inodes.contains(DiskMap.bytes(attributes.getInode()))) {
      blocks.learn(session, attributes);
    }
    remember(path, attributes);
    if (ArchiveEntry.type(attributes) == Modes.DIRECTORY) {
      forEachChild(
          attributes,
          child -> learn(path + "/" + child.getName().toString(ISO_8859_1), child.getAttributes()));
    }
  }

  private void forEachChild(Attributes directory, Consumer<DirectoryEntry> visitor) {
    ByteString after = ByteString.EMPTY;
    ReadDirectoryResponse page;
    do {
      page = session.list(directory.getInode(), after);
      for (DirectoryEntry child : page.getEntriesList()) {
        visitor.accept(child);
        after = child.getName();
      }
    } while (page.getMore());
  }

  boolean contains(String path) {
    return find(path) != null;
  }

  /** If it is not, an update of another path may change this one. */
  boolean isOnlyName(String path) {
    Attributes file = find(path);
    return file != null && DiskMap.bytes(1).equals(nameCounts.get(DiskMap.bytes(file.getInode())));
  }

  /** Gives a regular file another path, if that has a directory. */
  void tryToMove(String from, String to) {
    Attributes file = find(from);
    Attributes parent = find(parentOf(to));
    Attributes replaced = find(to);
    if (is(file, Modes.REGULAR)
        && parent != null
        && is(parent, Modes.DIRECTORY)
        && !is(replaced, Modes.DIRECTORY)) {
      link(to, parent, replaced, file);
      remove(from);
    }
  }

  private static boolean is(@Nullable Attributes node, int type) {
    return node != null && ArchiveEntry.type(node) == type;
  }

  /** Removes all other paths. */
  void retain(Predicate<String> exists) {
    for (DiskMap.Entry entry : paths) {
      String path = entry.key().toString(ISO_8859_1);
      if (!path.equals(ROOT) && !exists.test(path)) {
        remove(path);
      }
    }
  }

  /**
   * Applies an archive, reads back what it has changed, and returns the bytes of data that were
   * sent.
   *
   * @param applied gets each entry that the volume now has, with its path
   */
  long update(TarReader tar, BiConsumer<String, ArchiveEntry> applied) {
    long sent = 0;
    for (ArchiveEntry entry = tar.next(); entry != null; entry = tar.next()) {
      String path = entry.path().replaceFirst("/\\z", "");
      sent += apply(path, entry, tar);
      if (contains(path)) {
        applied.accept(path, entry);
      }
    }
    batch.flush();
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
    return sent;
  }

  private boolean hasExpectedAttributes(long inode) {
    Attributes expected = attributesOf(inode);
    Attributes found = session.attributes(inode);
    return found.getMode() == expected.getMode()
        && found.getUid() == expected.getUid()
        && found.getGid() == expected.getGid()
        && found.getModifyTimeNanos() == expected.getModifyTimeNanos()
        && found.getSymlinkTarget().equals(expected.getSymlinkTarget())
        && (ArchiveEntry.type(found) != Modes.REGULAR
            || found.getSizeBytes() == expected.getSizeBytes());
  }

  private long apply(String path, ArchiveEntry entry, TarReader tar) {
    Attributes parent = find(parentOf(path));
    if (parent == null || ArchiveEntry.type(parent) != Modes.DIRECTORY) {
      // Its directory vanished while the archive was written. A later one has what is there then.
      tar.discard(entry);
      return 0;
    }
    Attributes old = find(path);
    if (!entry.hardLink().isEmpty()) {
      link(path, parent, old, find(entry.hardLink()));
      return 0;
    }
    boolean isKept = old != null && canBecome(old, entry);
    long inode = old != null && isKept ? old.getInode() : create(path, parent, entry);
    var _ = updated.add(DiskMap.bytes(inode));
    Attributes wanted =
        entry.attributes().toBuilder().setInode(inode).setXattrBytes(entry.xattrs().size()).build();
    remember(path, wanted);
    long sent = 0;
    if (old != null && isKept) {
      replaceXattrs(old, entry.xattrs());
    }
    if (entry.type() == Modes.REGULAR) {
      sent = blocks.write(batch, inode, old != null && isKept ? old.getSizeBytes() : 0, entry, tar);
    }
    setAttributes(wanted);
    return sent;
  }

  /** Of two names that no longer share a file, only the first keeps it. */
  private boolean canBecome(Attributes old, ArchiveEntry entry) {
    return ArchiveEntry.type(old) == entry.type()
        && (entry.type() == Modes.DIRECTORY
            || (entry.type() == Modes.REGULAR
                && old.getSizeBytes() <= MAX_UPDATED_BYTES
                && !updated.contains(DiskMap.bytes(old.getInode()))));
  }

  private long create(String path, Attributes parent, ArchiveEntry entry) {
    remove(path);
    long inode = batch.newInode();
    MakeNode.Builder make =
        MakeNode.newBuilder()
            .setInode(inode)
            .setParent(parent.getInode())
            .setName(nameOf(path))
            .setMode(entry.attributes().getMode())
            .setDevice(entry.attributes().getDevice())
            .setSymlinkTarget(entry.attributes().getSymlinkTarget())
            .addAllXattrs(entry.xattrs());
    change(parent, Operation.newBuilder().setMakeNode(make));
    return inode;
  }

  private void link(
      String path, Attributes parent, @Nullable Attributes old, @Nullable Attributes target) {
    if (old != null && target != null && old.getInode() == target.getInode()) {
      return;
    }
    remove(path);
    if (target != null) {
      Link.Builder link =
          Link.newBuilder()
              .setInode(target.getInode())
              .setParent(parent.getInode())
              .setName(nameOf(path));
      change(parent, Operation.newBuilder().setLink(link));
      assign(path, target.getInode());
    }
  }

  private void remove(String path) {
    Attributes old = find(path);
    if (old == null) {
      return;
    }
    Attributes parent = requireNonNull(find(parentOf(path)));
    Operation.Builder removal = Operation.newBuilder();
    if (ArchiveEntry.type(old) == Modes.DIRECTORY) {
      batch.flush();
      forEachChild(old, child -> remove(path + "/" + child.getName().toString(ISO_8859_1)));
      // A command that removes a directory cannot also restore its time.
      batch.flush();
      removal.getRemoveDirectoryBuilder().setParent(parent.getInode()).setName(nameOf(path));
    } else {
      removal.getUnlinkBuilder().setParent(parent.getInode()).setName(nameOf(path));
    }
    change(parent, removal);
    assign(path, REMOVED);
  }

  private void replaceXattrs(Attributes old, List<Xattr> wanted) {
    List<Xattr> present = old.getXattrBytes() == 0 ? List.of() : session.xattrs(old.getInode());
    for (Xattr xattr : present) {
      if (wanted.stream().noneMatch(each -> each.getName().equals(xattr.getName()))) {
        batch.add(
            Operation.newBuilder()
                .setSetXattr(
                    SetXattr.newBuilder().setInode(old.getInode()).setName(xattr.getName())));
      }
    }
    for (Xattr xattr : wanted) {
      if (!present.contains(xattr)) {
        batch.add(
            Operation.newBuilder()
                .setSetXattr(
                    SetXattr.newBuilder()
                        .setInode(old.getInode())
                        .setName(xattr.getName())
                        .setValue(xattr.getValue())));
      }
    }
  }

  private void setAttributes(Attributes wanted) {
    SetAttributes.Builder set =
        SetAttributes.newBuilder()
            .setInode(wanted.getInode())
            .setMode(wanted.getMode() & Modes.PERMISSION_BITS)
            .setUid(wanted.getUid())
            .setGid(wanted.getGid())
            .setAccessTimeNanos(wanted.getAccessTimeNanos())
            .setModifyTimeNanos(wanted.getModifyTimeNanos());
    if (ArchiveEntry.type(wanted) == Modes.REGULAR) {
      set.setSizeBytes(wanted.getSizeBytes());
    }
    Operation.Builder operation = Operation.newBuilder().setSetAttributes(set);
    if (ArchiveEntry.type(wanted) == Modes.DIRECTORY) {
      change(wanted, operation);
    } else {
      batch.add(operation);
    }
  }

  /** The directory keeps its time. */
  private void change(Attributes directory, Operation.Builder operation) {
    batch.add(operation, directory.getInode(), directory.getModifyTimeNanos());
  }

  private void remember(String path, Attributes attributes) {
    assign(path, attributes.getInode());
    inodes.put(DiskMap.bytes(attributes.getInode()), attributes.toByteString());
  }

  private void assign(String path, long inode) {
    ByteString now = DiskMap.bytes(inode);
    ByteString before = paths.update(ArchiveEntry.bytes(path), _ -> now);
    if (!now.equals(before)) {
      countName(now, 1);
      if (before != null) {
        countName(before, -1);
      }
    }
  }

  private void countName(ByteString inode, int step) {
    var _ =
        nameCounts.update(
            inode, count -> DiskMap.bytes((count == null ? 0 : DiskMap.number(count)) + step));
  }

  private @Nullable Attributes find(String path) {
    ByteString inode = paths.get(ArchiveEntry.bytes(path));
    return inode == null || DiskMap.number(inode) == REMOVED
        ? null
        : attributesOf(DiskMap.number(inode));
  }

  private Attributes attributesOf(long inode) {
    try {
      return Attributes.parseFrom(requireNonNull(inodes.get(DiskMap.bytes(inode))));
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.LOCAL_IO.exception("a temporary file is damaged", e);
    }
  }

  private static String parentOf(String path) {
    return path.substring(0, Math.max(1, path.lastIndexOf('/')));
  }

  private static ByteString nameOf(String path) {
    return ArchiveEntry.bytes(path.substring(path.lastIndexOf('/') + 1));
  }

  @Override
  public void close() {
    blocks.close();
    paths.close();
    inodes.close();
    nameCounts.close();
    updated.close();
  }
}
