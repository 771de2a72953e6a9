package dev.trivet.tree;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Splitter;
import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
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
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes a tree with all its attributes into a volume that nothing else changes. An entry replaces
 * what has its path, and a directory that exists takes the entry's attributes. A file appears under
 * its name, or replaces another, only when it is complete.
 *
 * <p>Paths are resolved here, one name at a time and never through a symbolic link. The names and
 * inodes that were read or written are in temporary maps, so no lookup waits for a commit.
 */
public final class VolumeWriter implements TreeTarget.Browsable {
  /** A file up to this size is created and written by one command. */
  private static final int SMALL_FILE_BYTES = 64 << 10;

  private static final ByteString ABSENT = DiskMap.bytes(0);

  /** No name is like this. */
  private static final ByteString ALL_READ = TreeEntry.bytes("/");

  private final FileSession session;
  final CommandBatch batch;

  /** The inode of each known name, by its directory's inode and the name. */
  private final DiskMap names = new DiskMap();

  /**
   * The attributes of each known inode. The links of a file count its names, and the bytes of
   * extended attributes only tell whether it has any.
   */
  private final DiskMap inodes = new DiskMap();

  /** The directories that existed, each with the last name that was read of it, or ALL_READ. */
  private final DiskMap unread = new DiskMap();

  /** The directories that keep their modification time, since an entry has set it. */
  private final DiskMap dated = new DiskMap();

  /** The directory that was used last. */
  private String lastPath = "";

  private long lastInode;

  public VolumeWriter(FileSession session) {
    this.session = session;
    this.batch = new CommandBatch(session);
    learn(session.attributes(FileSession.ROOT));
  }

  private void learn(Attributes found) {
    ByteString inode = DiskMap.bytes(found.getInode());
    if (inodes.update(inode, known -> known == null ? found.toByteString() : known) == null
        && Modes.isDirectory(found)) {
      unread.put(inode, ByteString.EMPTY);
    }
  }

  @Override
  public @Nullable TreeFile fileAt(String path) {
    Attributes found = find(path);
    return found == null
        ? null
        : new TreeFile() {
          @Override
          public Attributes attributes() {
            return found;
          }

          @Override
          public List<Xattr> xattrs() {
            return xattrsOf(found);
          }

          @Override
          public ByteString read(long offset, int length) {
            batch.flush();
            return session.read(found.getInode(), offset, length);
          }
        };
  }

  private List<Xattr> xattrsOf(Attributes file) {
    if (file.getXattrBytes() == 0) {
      return List.of();
    }
    batch.flush();
    return session.xattrs(file.getInode());
  }

  /**
   * A new directory gets all its attributes at once. One that still has its source's time keeps
   * that.
   */
  @Override
  public void addParent(TreeEntry directory) throws IOException {
    Attributes old = find(directory.path());
    if (old == null) {
      var _ = add(directory);
    } else if (old.getModifyTimeNanos() == directory.attributes().getModifyTimeNanos()) {
      var _ = dated.add(DiskMap.bytes(old.getInode()));
    }
  }

  /** Removes a path with all that is below it, if it exists. */
  void remove(String path) {
    Attributes parent = directory(TreeEntry.parentOf(path), null);
    if (parent != null) {
      remove(parent, TreeEntry.nameOf(path));
    }
  }

  /** The type bits of the file at a path; 0 if there is none. */
  int typeAt(String path) {
    Attributes found = find(path);
    return found == null ? 0 : Modes.type(found);
  }

  /** Null if the path does not exist, or leads through anything but directories. */
  @Nullable Attributes find(String path) {
    if (path.equals(TreeEntry.ROOT)) {
      return attributesOf(FileSession.ROOT);
    }
    Attributes parent = directory(TreeEntry.parentOf(path), null);
    return parent == null ? null : find(parent, TreeEntry.nameOf(path));
  }

  /**
   * A directory; null if there is none.
   *
   * @param below if given, the directories that this entry implies are created
   */
  private @Nullable Attributes directory(String path, @Nullable TreeEntry below) {
    if (path.equals(lastPath)) {
      return attributesOf(lastInode);
    }
    Attributes at = attributesOf(FileSession.ROOT);
    for (String name : Iterables.skip(Splitter.on('/').split(path), 1)) {
      Attributes child = find(at, TreeEntry.bytes(name));
      if (child == null && below != null) {
        Attributes.Builder implied = Attributes.newBuilder().setMode(Modes.DIRECTORY | 0755);
        implied.setModifyTimeNanos(below.attributes().getModifyTimeNanos());
        child = make(at, TreeEntry.bytes(name), implied.build(), List.of());
      }
      if (child == null || !Modes.isDirectory(child)) {
        if (below == null) {
          return null;
        }
        throw rejected(below, TreeEntry.quoted(name) + " in its path is not a directory");
      }
      at = child;
    }
    lastPath = path;
    lastInode = at.getInode();
    return at;
  }

  /** Each unknown name reads one more page, so that a directory soon needs no requests. */
  private @Nullable Attributes find(Attributes directory, ByteString name) {
    ByteString prefix = DiskMap.bytes(directory.getInode());
    ByteString after = unread.get(prefix);
    if (after != null && !after.equals(ALL_READ) && !names.contains(prefix.concat(name))) {
      ReadDirectoryResponse page = session.list(directory.getInode(), after, 0);
      page.getEntriesList().forEach(each -> learn(prefix, each.getName(), each.getAttributes()));
      unread.put(prefix, page.getMore() ? page.getEntriesList().getLast().getName() : ALL_READ);
      if (page.getMore() && !names.contains(prefix.concat(name))) {
        learn(prefix, name, session.lookup(directory.getInode(), name));
      }
    }
    ByteString inode = names.get(prefix.concat(name));
    return inode == null || inode.equals(ABSENT) ? null : attributesOf(DiskMap.number(inode));
  }

  /** What is known already may be newer than the volume. */
  private void learn(ByteString directory, ByteString name, @Nullable Attributes found) {
    ByteString inode = found == null ? ABSENT : DiskMap.bytes(found.getInode());
    if (names.update(directory.concat(name), known -> known == null ? inode : known) == null
        && found != null) {
      learn(found);
    }
  }

  Attributes attributesOf(long inode) {
    try {
      return Attributes.parseFrom(requireNonNull(inodes.get(DiskMap.bytes(inode))));
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.LOCAL_IO.exception("a temporary file is damaged", e);
    }
  }

  @Override
  public long add(TreeEntry entry) throws IOException {
    if (entry.isRoot() && !entry.isDirectory()) {
      throw rejected(entry, "the root must be a directory");
    }
    Attributes linked = entry.hardLink().isEmpty() ? null : find(entry.hardLink());
    if (!entry.hardLink().isEmpty() && (linked == null || Modes.isDirectory(linked))) {
      throw rejected(
          entry,
          "it is a hard link to %s, which is not an earlier file of the archive"
              .formatted(TreeEntry.quoted(entry.hardLink())));
    }
    Attributes parent = requireNonNull(directory(TreeEntry.parentOf(entry.path()), entry));
    ByteString name = TreeEntry.nameOf(entry.path());
    Attributes old = entry.isRoot() ? parent : find(parent, name);
    if (old != null && Modes.isDirectory(old)) {
      if (entry.isDirectory()) {
        List<Xattr> xattrs = entry.file().xattrs();
        replaceXattrs(old, xattrs);
        setAttributes(old, entry.attributes(), xattrs);
        return 0;
      }
      if (!namesIn(old).isEmpty()) {
        throw rejected(entry, "it would replace a directory that is not empty");
      }
    }
    if (linked != null) {
      link(parent, name, linked);
      return 0;
    }
    return create(parent, name, entry.file());
  }

  private long create(Attributes parent, ByteString name, TreeFile file) throws IOException {
    List<Xattr> xattrs = file.xattrs();
    NewContent content =
        new NewContent(() -> make(parent, ByteString.EMPTY, file.attributes(), xattrs));
    Attributes source =
        Modes.isRegular(file.attributes())
            ? file.attributes().toBuilder().setSizeBytes(file.copyTo(content)).build()
            : file.attributes();
    if (content.unnamed == null) {
      batch.beginGroup(4, content.small.size());
      remove(parent, name);
      Attributes made = make(parent, name, source, xattrs);
      batch.write(made.getInode(), 0, content.small);
      setAttributes(made, source, xattrs);
    } else {
      setAttributes(content.unnamed, source, xattrs);
      link(parent, name, content.unnamed);
    }
    return content.bytes;
  }

  /**
   * Collects a small file. Any other has no name at first, so it goes with the session after a
   * failure.
   */
  private final class NewContent implements TreeFile.Sink {
    private final Supplier<Attributes> makeUnnamed;
    ByteString small = ByteString.EMPTY;
    @Nullable Attributes unnamed;
    long bytes;

    NewContent(Supplier<Attributes> makeUnnamed) {
      this.makeUnnamed = makeUnnamed;
    }

    @Override
    public void accept(long offset, ByteString piece) {
      bytes += piece.size();
      if (unnamed == null && offset == small.size() && bytes <= SMALL_FILE_BYTES) {
        small = small.concat(piece);
        return;
      }
      if (unnamed == null) {
        unnamed = makeUnnamed.get();
        batch.write(unnamed.getInode(), 0, small);
      }
      batch.write(unnamed.getInode(), offset, piece);
    }
  }

  /** Creates an empty inode under a free name, or without one if that is empty. */
  Attributes make(Attributes parent, ByteString name, Attributes source, List<Xattr> xattrs) {
    long inode = batch.newInode();
    MakeNode.Builder make =
        MakeNode.newBuilder()
            .setInode(inode)
            .setParent(parent.getInode())
            .setName(name)
            .setUnnamed(name.isEmpty())
            .setMode(source.getMode())
            .setDevice(source.getDevice())
            .setSymlinkTarget(source.getSymlinkTarget())
            .addAllXattrs(xattrs);
    change(parent, Operation.newBuilder().setMakeNode(make));
    Attributes made = expected(inode, name.isEmpty() ? 0 : 1, source, xattrs);
    remember(made);
    if (!name.isEmpty()) {
      names.put(DiskMap.bytes(parent.getInode()).concat(name), DiskMap.bytes(inode));
    }
    if (Modes.isDirectory(made)) {
      var _ = dated.add(DiskMap.bytes(inode));
    }
    return made;
  }

  private static Attributes expected(long inode, int links, Attributes source, List<Xattr> xattrs) {
    return source.toBuilder().setInode(inode).setLinks(links).setXattrBytes(xattrs.size()).build();
  }

  private void remember(Attributes attributes) {
    inodes.put(DiskMap.bytes(attributes.getInode()), attributes.toByteString());
  }

  /** Gives a file a further name, in one command with the removal of what has that name. */
  void link(Attributes parent, ByteString name, Attributes file) {
    Attributes old = find(parent, name);
    if (old == null || old.getInode() != file.getInode()) {
      batch.beginGroup(2, 0);
      remove(parent, name);
      Link.Builder link = Link.newBuilder().setInode(file.getInode()).setAllowUnnamed(true);
      change(
          parent, Operation.newBuilder().setLink(link.setParent(parent.getInode()).setName(name)));
      assign(parent, name, DiskMap.bytes(file.getInode()), file, 1);
    }
  }

  /** Removes a name with all that is below it, if it exists. */
  void remove(Attributes parent, ByteString name) {
    Attributes old = find(parent, name);
    if (old == null) {
      return;
    }
    Operation.Builder removal = Operation.newBuilder();
    if (Modes.isDirectory(old)) {
      // The last listing also commits: a command that removes a directory cannot set its time.
      for (List<DirectoryEntry> left = namesIn(old); !left.isEmpty(); left = namesIn(old)) {
        left.forEach(child -> remove(old, child.getName()));
      }
      lastPath = "";
      removal.getRemoveDirectoryBuilder().setParent(parent.getInode()).setName(name);
    } else {
      removal.getUnlinkBuilder().setParent(parent.getInode()).setName(name);
    }
    change(parent, removal);
    assign(parent, name, ABSENT, old, -1);
  }

  private void assign(
      Attributes parent, ByteString name, ByteString inode, Attributes of, int step) {
    names.put(DiskMap.bytes(parent.getInode()).concat(name), inode);
    Attributes known = attributesOf(of.getInode());
    remember(known.toBuilder().setLinks(known.getLinks() + step).build());
  }

  /** The first names that a directory has after all changes so far. */
  private List<DirectoryEntry> namesIn(Attributes directory) {
    batch.flush();
    return session.list(directory.getInode(), ByteString.EMPTY, 0).getEntriesList();
  }

  void replaceXattrs(Attributes old, List<Xattr> wanted) {
    List<Xattr> present = xattrsOf(old);
    for (Xattr xattr : present) {
      if (wanted.stream().noneMatch(each -> each.getName().equals(xattr.getName()))) {
        setXattr(old, xattr.getName(), null);
      }
    }
    for (Xattr xattr : wanted) {
      if (!present.contains(xattr)) {
        setXattr(old, xattr.getName(), xattr.getValue());
      }
    }
  }

  /** Removes the attribute if the value is null. */
  private void setXattr(Attributes file, ByteString name, @Nullable ByteString value) {
    SetXattr.Builder set = SetXattr.newBuilder().setInode(file.getInode()).setName(name);
    batch.add(Operation.newBuilder().setSetXattr(value == null ? set : set.setValue(value)));
  }

  /**
   * Also undoes what a new inode inherits from a set-group-ID directory.
   *
   * @param xattrs those that the inode has got
   */
  void setAttributes(Attributes old, Attributes source, List<Xattr> xattrs) {
    SetAttributes.Builder set =
        SetAttributes.newBuilder()
            .setInode(old.getInode())
            .setMode(source.getMode() & Modes.PERMISSION_BITS)
            .setUid(source.getUid())
            .setGid(source.getGid())
            .setBirthTimeNanos(source.getBirthTimeNanos())
            .setAccessTimeNanos(source.getAccessTimeNanos())
            .setModifyTimeNanos(source.getModifyTimeNanos());
    Attributes wanted = expected(old.getInode(), old.getLinks(), source, xattrs);
    if (!wanted.equals(old)) {
      remember(wanted);
    }
    if (Modes.isDirectory(wanted)) {
      var _ = dated.add(DiskMap.bytes(old.getInode()));
      change(wanted, Operation.newBuilder().setSetAttributes(set));
    } else {
      batch.add(
          Operation.newBuilder()
              .setSetAttributes(
                  Modes.isRegular(wanted) ? set.setSizeBytes(source.getSizeBytes()) : set));
    }
  }

  private void change(Attributes directory, Operation.Builder operation) {
    batch.add(operation);
    if (dated.contains(DiskMap.bytes(directory.getInode()))) {
      batch.keepTime(directory.getInode(), directory.getModifyTimeNanos());
    }
  }

  private static TrivetException rejected(TreeEntry entry, String reason) {
    return ErrorCode.INVALID_ARGUMENT.exception(
        "cannot import " + TreeEntry.quoted(entry.path()) + ": " + reason);
  }

  @Override
  public void finish() {
    batch.flush();
  }

  @Override
  public void close() {
    batch.close();
    List.of(names, inodes, unread, dated).forEach(DiskMap::close);
  }
}
