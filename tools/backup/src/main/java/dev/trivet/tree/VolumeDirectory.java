package dev.trivet.tree;

import static java.util.Objects.requireNonNull;

import dev.trivet.files.posix.PosixAcl;
import dev.trivet.localio.PartFiles;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.MakeNode;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes a tree to a path of a volume that nothing else changes, by the rules of {@link
 * DirectoryWriter}. A command of the cluster holds many files, and there are no temporary names.
 */
public final class VolumeDirectory implements TreeTarget.Browsable {
  private static final int UMASK = 022;

  private final VolumeWriter volume;
  private final String root;
  private final Keeps keeps;
  private final CopyListener listener;
  private String source = "";

  /** The path of the root's marker; null if it has none. */
  private @Nullable String marker;

  /** The directory that was used last. */
  private String parentPath = "";

  private Metadata parent = new Metadata(Attributes.getDefaultInstance(), List.of());

  /**
   * Writes nothing yet.
   *
   * @param root as in a {@link TreeEntry}; becomes the source's root, which may be a file
   */
  public VolumeDirectory(VolumeWriter volume, String root, Keeps keeps, CopyListener listener) {
    this.volume = volume;
    this.root = root;
    this.keeps = keeps;
    this.listener = listener;
  }

  /** Names the copy's source in its marker. */
  public VolumeDirectory from(String name) {
    source = name;
    return this;
  }

  /** As {@link DirectoryWriter#isUnfinished}. */
  public static boolean isUnfinished(VolumeWriter volume, String directory, String source) {
    return volume.find(markerOf(directory, source)) != null;
  }

  private static String markerOf(String directory, String source) {
    return TreeEntry.parentOf(directory)
        + "/"
        + PartFiles.markerFor(TreeEntry.nameOf(directory).toStringUtf8(), source);
  }

  private String inVolume(String path) {
    return root + path.substring(TreeEntry.ROOT.length());
  }

  @Override
  public @Nullable TreeFile fileAt(String path) {
    return volume.fileAt(inVolume(path));
  }

  /** Only the root can be added in this way. */
  @Override
  public void addParent(TreeEntry directory) throws IOException {
    TreeFile old = volume.fileAt(root);
    if (old != null) {
      TreeEntry.requireSameKind(
          TreeEntry.printed(root), Modes.isDirectory(old.attributes()), /* isDirectory= */ true);
    }
    if (old == null || isUnfinished(volume, root, source)) {
      marker = markerOf(root, source);
      var _ = write(marker, TreeFile.empty(Modes.REGULAR | 0666), Keeps.DATA);
      var _ = add(directory);
    }
  }

  @Override
  public long add(TreeEntry entry) throws IOException {
    if (entry.isSpecial()) {
      listener.leftOut(entry);
      return LEFT_OUT;
    }
    return write(inVolume(entry.path()), entry.file(), keeps);
  }

  private long write(String path, TreeFile file, Keeps rule) throws IOException {
    TreeFile old = volume.fileAt(path);
    if (old != null) {
      TreeEntry.requireSameKind(
          TreeEntry.printed(path),
          Modes.isDirectory(old.attributes()),
          Modes.isDirectory(file.attributes()));
    }
    Metadata directory = directory(TreeEntry.parentOf(path));
    Metadata wanted = rule.decide(Metadata.of(file), old == null ? null : Metadata.of(old));
    if (!wanted.hasOwner()) {
      wanted = inherit(wanted, directory, /* hasOwnMode= */ rule != Keeps.DATA);
    }
    wanted =
        new Metadata(
            wanted.attributes().toBuilder().clearBirthTimeNanos().build(), wanted.xattrs());
    return volume.add(new TreeEntry(path, wanted.with(file, listener::copied), ""));
  }

  /** Creates it if it is missing. */
  private Metadata directory(String path) throws IOException {
    if (!path.equals(parentPath)) {
      if (volume.typeAt(path) != Modes.DIRECTORY) {
        var _ = write(path, TreeFile.empty(Modes.DIRECTORY | 0777), Keeps.DATA);
      }
      parent = Metadata.of(requireNonNull(volume.fileAt(path)));
      parentPath = path;
    }
    return parent;
  }

  /** What a new file gets from its directory, as in a mount. */
  private static Metadata inherit(Metadata file, Metadata directory, boolean hasOwnMode) {
    Metadata owned =
        file.withOwner(directory.attributes().getUid(), directory.attributes().getGid());
    if (Modes.type(file.attributes()) == Modes.SYMBOLIC_LINK) {
      return owned;
    }
    MakeNode.Builder node = MakeNode.newBuilder().setMode(file.attributes().getMode());
    PosixAcl acl = directory.acl(PosixAcl.DEFAULT);
    int limited = (acl == null ? node.getMode() & ~UMASK : acl.passOnTo(node).getMode()) & 0777;
    if (Modes.isDirectory(file.attributes())) {
      limited |= directory.permissions() & Modes.SET_GROUP_ID;
    }
    return owned
        .withXattrs(node.getXattrsList())
        .withPermissions(hasOwnMode ? file.permissions() : limited);
  }

  /** The caller finishes the volume's writer, after all its trees. */
  @Override
  public void finish() {
    if (marker != null) {
      volume.remove(marker);
    }
  }

  @Override
  public void close() {}
}
