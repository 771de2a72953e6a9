package dev.trivet.failing;

import java.nio.file.Path;

/** A disk that has lost some bytes and does all else. */
public final class BadSector {
  private BadSector() {}

  /** A real directory in whose files positional reads of this byte fail. */
  public static Path in(Path real, long position) {
    return FailingFiles.at(real, Failure.badSector(position));
  }
}
