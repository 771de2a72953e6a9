package dev.trivet.backup;

import com.google.protobuf.ByteString;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.backup.repository.ContentReader;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.backup.transfer.Spool;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.Section;
import dev.trivet.tree.TreeFile;
import java.io.Closeable;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Opens the volumes in a repository's backups, which share a cache of rows. Not thread-safe. */
public final class BackupFiles implements AutoCloseable {
  /** The files of one volume in one backup. Their lost data fails a read. */
  public static final class Tree implements Closeable {
    private final SavedVolume volume;
    private final SavedTree files;

    private Tree(SavedVolume volume, SavedTree files) {
      this.volume = volume;
      this.files = files;
    }

    /** Lists directories by name, unless the content of their files will be read. */
    public TreeFile root(boolean wantsContent) {
      return files.root(wantsContent);
    }

    @Override
    public void close() {
      volume.close();
    }
  }

  private final Repository repository;
  private final ChunkReader chunks = new ChunkReader(chunk -> salvage().rows(chunk));
  private final Spool parts = new Spool();

  /** Null until it is needed, so that its listing is later than the choice of a backup. */
  private @Nullable ContentReader reader;

  private @Nullable Salvage salvage;

  /** The backup of the volume that was opened last. */
  private volatile BackupSummary current = BackupSummary.getDefaultInstance();

  public BackupFiles(Repository repository) {
    this.repository = repository;
  }

  /**
   * Opens a volume whose names and attributes are all intact.
   *
   * @throws TrivetException VOLUME_NOT_FOUND, REPOSITORY_DAMAGED, or RESTORE_REFUSED if it was
   *     being rolled back
   */
  public Tree open(BackupSummary backup, String name) {
    SavedVolume volume = volume(backup, name);
    try {
      String source = describe(backup, name);
      volume.requireOneState(source);
      if (volume.hasGap()) {
        throw ErrorCode.REPOSITORY_DAMAGED.exception(
            source + " is damaged; 'trivet backup restore --path' restores what is left of it");
      }
      return new Tree(volume, tree(volume, Map.of()));
    } catch (RuntimeException e) {
      volume.close();
      throw e;
    }
  }

  static String describe(BackupSummary backup, String volume) {
    return "volume " + volume + " in backup " + backup.getId();
  }

  SavedVolume volume(BackupSummary backup, String name) {
    current = backup;
    for (SavedSection each : repository.openIndex(backup).sections()) {
      Section section = each.section();
      if (section.getKind() == Section.Kind.VOLUME && section.getName().equals(name)) {
        return new SavedVolume(section, salvage().parts(each, parts), chunks);
      }
    }
    throw ErrorCode.VOLUME_NOT_FOUND.exception(
        "backup " + backup.getId() + " has no volume " + name);
  }

  /**
   * A volume's files.
   *
   * @param only by the inode of a directory: the names to list in it, if not all
   */
  SavedTree tree(SavedVolume volume, Map<Long, Set<ByteString>> only) {
    return new SavedTree(volume, salvage(), repository.progress(), only);
  }

  Salvage salvage() {
    if (salvage == null) {
      reader = repository.reader();
      salvage = new Salvage(reader, () -> repository.requirePresent(current));
    }
    return salvage;
  }

  @Override
  public void close() {
    chunks.close();
    parts.close();
    if (reader != null) {
      reader.close();
    }
  }
}
