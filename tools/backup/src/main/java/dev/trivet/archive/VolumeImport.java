package dev.trivet.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.DiskMap;
import dev.trivet.posix.FileLimits;
import dev.trivet.posix.Modes;
import dev.trivet.proto.cli.ArchiveSummary;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.SetXattr;
import dev.trivet.proto.files.Xattr;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fills an empty volume from a tar archive. A later entry replaces an earlier one of the same path.
 *
 * <p>Paths are resolved here, one name at a time from the volume's root, and never through a
 * symbolic link or "..". Memory is bounded: recent names are cached, a set of hashes in a temporary
 * file rules out new ones, and the rest are looked up in the volume.
 */
public final class VolumeImport {
  private static final int CACHED_NAMES = 50_000;
  private static final int MAX_PATH_BYTES = 64 << 10;

  private final FileSession session;
  private final TarReader tar;
  private final int strippedComponents;
  private final ImportBatch batch;
  private final Node root;
  private final SequencedMap<String, Node> recent = new LinkedHashMap<>();
  private final DiskMap created;
  private final ArchiveSummary.Builder summary = ArchiveSummary.newBuilder();

  private static final class Node {
    final long inode;
    final boolean isDirectory;
    long modifyTimeNanos;

    Node(long inode, Attributes attributes) {
      this.inode = inode;
      this.isDirectory = ArchiveEntry.type(attributes) == Modes.DIRECTORY;
      this.modifyTimeNanos = attributes.getModifyTimeNanos();
    }
  }

  private VolumeImport(
      FileSession session, TarReader tar, DiskMap created, int strippedComponents) {
    this.created = created;
    this.strippedComponents = strippedComponents;
    this.session = session;
    this.tar = tar;
    this.batch = new ImportBatch(session);
    this.root = new Node(FileSession.ROOT, session.attributes(FileSession.ROOT));
  }

  /**
   * Imports an archive into an empty volume, which is created if it does not exist. After a failure
   * a volume that was created here is removed again.
   *
   * @param warnings gets a warning if a partial import remains
   */
  public static ArchiveSummary read(
      TrivetClient client, String volume, InputStream in, Consumer<String> warnings)
      throws IOException {
    return read(client, volume, in, 0, warnings);
  }

  /**
   * Imports an archive as {@code tar --strip-components} extracts it.
   *
   * @param strippedComponents how many leading names to remove from each path, of which "." is one
   * @throws TrivetException INVALID_ARGUMENT if nothing remains of the path of a file
   */
  public static ArchiveSummary read(
      TrivetClient client,
      String volume,
      InputStream in,
      int strippedComponents,
      Consumer<String> warnings)
      throws IOException {
    if (strippedComponents < 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--strip-components must not be negative, got " + strippedComponents);
    }
    try (TarReader tar = new TarReader(in)) {
      return read(client, volume, tar, strippedComponents, warnings);
    }
  }

  private static ArchiveSummary read(
      TrivetClient client,
      String volume,
      TarReader tar,
      int strippedComponents,
      Consumer<String> warnings) {
    ArchiveEntry first = tar.next();
    boolean isNew = FileSession.createVolumeIfAbsent(client, volume);
    boolean hasBegun = false;
    try (FileSession session = FileSession.open(client, volume, "trivet volume import");
        DiskMap created = new DiskMap()) {
      if (session.list(FileSession.ROOT, ByteString.EMPTY).getEntriesCount() > 0) {
        throw ErrorCode.VOLUME_EXISTS.exception(
            "volume " + volume + " is not empty: import into a new or empty volume");
      }
      hasBegun = true;
      return new VolumeImport(session, tar, created, strippedComponents).run(first);
    } catch (RuntimeException e) {
      if (hasBegun && !(isNew && purge(client, volume))) {
        warnings.accept("volume " + volume + " may hold a part of the archive");
      }
      throw e;
    }
  }

  private static boolean purge(TrivetClient client, String volume) {
    try {
      var _ = client.volumes().delete(volume, /* purge= */ true);
      return true;
    } catch (TrivetException _) {
      return false;
    }
  }

  private ArchiveSummary run(@Nullable ArchiveEntry first) {
    for (ArchiveEntry entry = first; entry != null; entry = tar.next()) {
      if (strippedComponents == 0 || !names(entry, entry.path()).isEmpty()) {
        add(entry);
        summary.setEntries(summary.getEntries() + 1);
      } else if (entry.type() != Modes.DIRECTORY) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "--strip-components %d leaves nothing of the file %s; strip fewer, or remove it from the archive"
                .formatted(strippedComponents, ArchiveEntry.quoted(entry.path())));
      }
    }
    batch.flush();
    return summary.build();
  }

  private void add(ArchiveEntry entry) {
    List<String> names = names(entry, entry.path());
    boolean isDirectory = entry.hardLink().isEmpty() && entry.type() == Modes.DIRECTORY;
    if (names.isEmpty()) {
      if (!isDirectory) {
        throw rejected(entry, "the root must be a directory");
      }
      update(root, entry);
      return;
    }
    Node target = entry.hardLink().isEmpty() ? null : linkTarget(entry);
    Node parent = parent(entry, names);
    String name = names.getLast();
    Node existing = find(parent, name);
    if (existing != null) {
      if (existing.isDirectory && isDirectory) {
        update(existing, entry);
        return;
      }
      if (target != null && target.inode == existing.inode) {
        return;
      }
      remove(entry, parent, name, existing);
    }
    if (target != null) {
      Link.Builder link = Link.newBuilder().setInode(target.inode).setParent(parent.inode);
      change(parent, Operation.newBuilder().setLink(link.setName(ArchiveEntry.bytes(name))));
      remember(parent, name, target);
      return;
    }
    Node node = create(parent, name, entry.attributes(), entry.xattrs());
    for (ArchiveEntry.Range range : entry.data()) {
      batch.write(node.inode, range, tar);
      summary.setDataBytes(summary.getDataBytes() + range.length());
    }
    setAttributes(node, entry.attributes());
  }

  /** As in tar, a leading slash is dropped, and so are the components to strip. */
  private List<String> names(ArchiveEntry entry, String path) {
    if (path.length() > MAX_PATH_BYTES) {
      throw rejected(entry, "a path has more than " + MAX_PATH_BYTES + " bytes");
    }
    List<String> names = new ArrayList<>();
    int toStrip = strippedComponents;
    for (String name : path.split("/", -1)) {
      if (name.equals("..")) {
        throw rejected(entry, "a path must not contain '..'");
      }
      if (name.length() > FileLimits.MAX_NAME_BYTES || name.contains("\0")) {
        throw rejected(
            entry, "a name has at most " + FileLimits.MAX_NAME_BYTES + " bytes, and no zero byte");
      }
      if (!name.isEmpty() && toStrip > 0) {
        toStrip--;
      } else if (!name.isEmpty() && !name.equals(".")) {
        names.add(name);
      }
    }
    return names;
  }

  /** Creates the directories that the archive has not listed. */
  private Node parent(ArchiveEntry entry, List<String> names) {
    Node directory = root;
    for (String name : names.subList(0, names.size() - 1)) {
      Node child = find(directory, name);
      if (child == null) {
        Attributes implied =
            Attributes.newBuilder()
                .setMode(Modes.DIRECTORY | 0755)
                .setModifyTimeNanos(entry.attributes().getModifyTimeNanos())
                .build();
        child = create(directory, name, implied, List.of());
      }
      if (!child.isDirectory) {
        throw rejected(entry, ArchiveEntry.quoted(name) + " in its path is not a directory");
      }
      directory = child;
    }
    return directory;
  }

  private Node linkTarget(ArchiveEntry entry) {
    Node node = root;
    for (String name : names(entry, entry.hardLink())) {
      node = node != null && node.isDirectory ? find(node, name) : null;
    }
    if (node == null || node.isDirectory) {
      throw rejected(
          entry,
          "it is a hard link to %s, which is not an earlier file of the archive"
              .formatted(ArchiveEntry.quoted(entry.hardLink())));
    }
    return node;
  }

  private @Nullable Node find(Node parent, String name) {
    String key = parent.inode + "/" + name;
    Node node = recent.get(key);
    if (node == null && created.contains(hash(key))) {
      batch.flush();
      Attributes found = session.lookup(parent.inode, ArchiveEntry.bytes(name));
      node = found == null ? null : new Node(found.getInode(), found);
    }
    if (node != null) {
      remember(parent, name, node);
    }
    return node;
  }

  private void remember(Node parent, String name, Node node) {
    String key = parent.inode + "/" + name;
    if (recent.putLast(key, node) == null) {
      var _ = created.add(hash(key));
    }
    if (recent.size() > CACHED_NAMES) {
      recent.pollFirstEntry();
    }
  }

  private static ByteString hash(String key) {
    return DiskMap.bytes(Hashing.farmHashFingerprint64().hashString(key, ISO_8859_1).asLong());
  }

  private Node create(Node parent, String name, Attributes attributes, List<Xattr> xattrs) {
    Node node = new Node(batch.newInode(), attributes);
    MakeNode.Builder make =
        MakeNode.newBuilder()
            .setInode(node.inode)
            .setParent(parent.inode)
            .setName(ArchiveEntry.bytes(name))
            .setMode(attributes.getMode())
            .setDevice(attributes.getDevice())
            .setSymlinkTarget(attributes.getSymlinkTarget())
            .addAllXattrs(xattrs);
    change(parent, Operation.newBuilder().setMakeNode(make));
    remember(parent, name, node);
    return node;
  }

  /** The caller puts another node in its place. */
  private void remove(ArchiveEntry entry, Node parent, String name, Node node) {
    Operation.Builder removal = Operation.newBuilder();
    if (node.isDirectory) {
      batch.flush();
      if (session.list(node.inode, ByteString.EMPTY).getEntriesCount() > 0) {
        throw rejected(entry, "it would replace a directory that is not empty");
      }
      removal.getRemoveDirectoryBuilder().setParent(parent.inode).setName(ArchiveEntry.bytes(name));
    } else {
      removal.getUnlinkBuilder().setParent(parent.inode).setName(ArchiveEntry.bytes(name));
    }
    change(parent, removal);
  }

  private void change(Node directory, Operation.Builder operation) {
    batch.add(operation, directory.inode, directory.modifyTimeNanos);
  }

  private void update(Node directory, ArchiveEntry entry) {
    for (Xattr xattr : entry.xattrs()) {
      SetXattr.Builder set = SetXattr.newBuilder().setInode(directory.inode);
      batch.add(
          Operation.newBuilder()
              .setSetXattr(set.setName(xattr.getName()).setValue(xattr.getValue())));
    }
    directory.modifyTimeNanos = entry.attributes().getModifyTimeNanos();
    setAttributes(directory, entry.attributes());
  }

  /** Also undoes what a new node inherits from a set-group-ID directory. */
  private void setAttributes(Node node, Attributes attributes) {
    SetAttributes.Builder set =
        SetAttributes.newBuilder()
            .setInode(node.inode)
            .setMode(attributes.getMode() & Modes.PERMISSION_BITS)
            .setUid(attributes.getUid())
            .setGid(attributes.getGid())
            .setBirthTimeNanos(attributes.getBirthTimeNanos())
            .setAccessTimeNanos(attributes.getAccessTimeNanos())
            .setModifyTimeNanos(attributes.getModifyTimeNanos());
    if (ArchiveEntry.type(attributes) == Modes.REGULAR) {
      set.setSizeBytes(attributes.getSizeBytes());
    }
    Operation.Builder operation = Operation.newBuilder().setSetAttributes(set);
    if (node.isDirectory) {
      change(node, operation);
    } else {
      batch.add(operation);
    }
  }

  private static TrivetException rejected(ArchiveEntry entry, String reason) {
    return ErrorCode.INVALID_ARGUMENT.exception(
        "cannot import " + ArchiveEntry.quoted(entry.path()) + ": " + reason);
  }
}
