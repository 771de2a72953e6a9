package dev.trivet.swarm.internal.adopt;

import dev.trivet.client.TrivetClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** Moves tar archives into and out of volumes. The installer does not depend on their module. */
public interface Archives {
  /** Fills an empty volume. */
  void importVolume(TrivetClient client, String volume, InputStream tar) throws IOException;

  /** Returns the number of entries. */
  long exportVolume(TrivetClient client, String volume, OutputStream tar) throws IOException;
}
