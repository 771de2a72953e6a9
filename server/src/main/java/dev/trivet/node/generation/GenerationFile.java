package dev.trivet.node.generation;

import dev.trivet.proto.recovery.GenerationRecord;
import dev.trivet.store.ChecksummedFile;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The file {@code generation} of a data directory: a checksummed {@code GenerationRecord}. */
public final class GenerationFile {
  public static final String NAME = "generation";

  private static final long MAGIC = 0x5452_4956_4745_4e45L;
  private static final int VERSION = 1;

  private final Path directory;
  private final ChecksummedFile file;

  public GenerationFile(Path directory) {
    this.directory = directory;
    this.file =
        new ChecksummedFile(
            directory.resolve(NAME), MAGIC, VERSION, "the generation of a Trivet node");
  }

  /**
   * Returns a record that is on disk; the default record if there is no file.
   *
   * @throws dev.trivet.errors.TrivetException DATA_CORRUPT, DATA_FOREIGN or DATA_TOO_NEW
   */
  public GenerationRecord read() throws IOException {
    if (!Files.exists(file.file())) {
      return GenerationRecord.getDefaultInstance();
    }
    // A process that was killed may have renamed the file without syncing the directory.
    Directories.sync(directory);
    return GenerationRecord.parseFrom(file.read());
  }

  /** Replaces the file; durable when this returns. */
  public void write(GenerationRecord record) throws IOException {
    file.write(record.toByteArray());
    Directories.sync(directory);
  }
}
