package dev.trivet.installer.adopt;

import dev.trivet.client.TrivetClient;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;

/** Moves files into and out of volumes. The installer does not depend on their module. */
public interface Archives {
  /** Makes a volume equal a directory, pass by pass. */
  interface Mirror extends AutoCloseable {
    /**
     * Sends what has changed since the last pass, reads it back, and returns its bytes.
     *
     * @param isLast whether the directory is at rest, so that the volume must equal it
     */
    long copy(boolean isLast) throws IOException;

    /** How much the present pass has read. Any thread may call this. */
    long readBytes();

    @Override
    void close();
  }

  /** The volume must exist, and may have an earlier copy. */
  Mirror mirror(TrivetClient client, String volume, Path directory);

  /** Whether the last pass reads only the files that have changed, and not all. */
  boolean skipsUnchangedFiles(Path directory) throws IOException;

  /** Writes a tar archive, and returns the number of its entries. */
  long exportVolume(TrivetClient client, String volume, OutputStream tar) throws IOException;
}
