package dev.trivet.backup;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.trivet.archive.FileSession;
import dev.trivet.archive.ImportBatch;
import dev.trivet.localio.DiskMap;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.SetXattr;
import dev.trivet.proto.files.Xattr;

/** Writes a backup's files into a volume, with all their attributes. */
final class VolumeTarget {
  private final FileSession session;
  private final ImportBatch batch;
  private final FileContents contents;

  /** The new inodes of files that have several names, by their inodes in the backup. */
  private final DiskMap linked;

  VolumeTarget(FileSession session, FileContents contents, DiskMap linked) {
    this.linked = linked;
    this.session = session;
    this.batch = new ImportBatch(session);
    this.contents = contents;
  }

  /**
   * @param isNew whether the volume was created for this restore
   */
  TargetDirectory root(boolean isNew) {
    return new Directory(FileSession.ROOT, isNew);
  }

  /** Also undoes what a new inode inherits from a set-group-ID directory. */
  private void setAttributes(long inode, SavedFile file) {
    Attributes saved = file.attributes();
    SetAttributes.Builder set =
        SetAttributes.newBuilder()
            .setInode(inode)
            .setMode(file.permissions())
            .setUid(saved.getUid())
            .setGid(saved.getGid())
            .setBirthTimeNanos(saved.getBirthTimeNanos())
            .setAccessTimeNanos(saved.getAccessTimeNanos())
            .setModifyTimeNanos(saved.getModifyTimeNanos());
    if (file.isRegular()) {
      set.setSizeBytes(saved.getSizeBytes());
    }
    batch.add(Operation.newBuilder().setSetAttributes(set));
  }

  private final class Directory implements TargetDirectory {
    private final long inode;
    private final boolean isNew;

    Directory(long inode, boolean isNew) {
      this.inode = inode;
      this.isNew = isNew;
    }

    @Override
    public Kind kindOf(ByteString name) {
      Attributes found = isNew ? null : session.lookup(inode, name);
      if (found == null) {
        return Kind.ABSENT;
      }
      return SavedFile.isDirectory(found) ? Kind.DIRECTORY : Kind.OTHER;
    }

    @Override
    public TargetDirectory open(ByteString name) {
      return new Directory(requireNonNull(session.lookup(inode, name)).getInode(), false);
    }

    @Override
    public TargetDirectory create(SavedFile directory) {
      return new Directory(make(directory, directory.name()), true);
    }

    @Override
    public boolean put(SavedFile file, boolean replaces) {
      ByteString name = replaces ? PathRestore.temporaryName() : file.name();
      ByteString earlier = linked.get(DiskMap.bytes(file.inode()));
      long made = earlier == null ? make(file, name) : DiskMap.number(earlier);
      if (earlier != null || file.isRegular()) {
        Link.Builder link = Link.newBuilder().setInode(made).setParent(inode).setName(name);
        batch.add(Operation.newBuilder().setLink(link.setAllowUnnamed(true)));
      }
      if (replaces) {
        Rename.Builder rename = Rename.newBuilder().setOldParent(inode).setOldName(name);
        batch.add(
            Operation.newBuilder().setRename(rename.setNewParent(inode).setNewName(file.name())));
      }
      if (file.attributes().getLinks() > 1) {
        linked.put(DiskMap.bytes(file.inode()), DiskMap.bytes(made));
      }
      return true;
    }

    /** A regular file is made without a name, so that it goes with the session after a failure. */
    private long make(SavedFile file, ByteString name) {
      long made = batch.newInode();
      MakeNode.Builder node =
          MakeNode.newBuilder()
              .setInode(made)
              .setParent(inode)
              .setName(file.isRegular() ? ByteString.EMPTY : name)
              .setUnnamed(file.isRegular())
              .setMode(file.attributes().getMode())
              .setDevice(file.attributes().getDevice())
              .setSymlinkTarget(file.attributes().getSymlinkTarget())
              .addAllXattrs(contents.xattrs(file));
      batch.add(Operation.newBuilder().setMakeNode(node));
      contents.read(file, (offset, bytes) -> batch.write(made, offset, bytes));
      setAttributes(made, file);
      return made;
    }

    @Override
    public void finish(SavedFile directory) {
      if (isNew && inode == FileSession.ROOT) {
        for (Xattr xattr : contents.xattrs(directory)) {
          SetXattr.Builder set = SetXattr.newBuilder().setInode(inode).setName(xattr.getName());
          batch.add(Operation.newBuilder().setSetXattr(set.setValue(xattr.getValue())));
        }
      }
      if (isNew) {
        setAttributes(inode, directory);
      }
      if (inode == FileSession.ROOT) {
        batch.flush();
      }
    }
  }
}
