package dev.trivet.failing;

import java.nio.file.Path;

/** A disk that has lost what it knew about one file and does all else. */
public final class BadInode {
  private BadInode() {}

  /** A real directory in which a file with this name is listed, but stat and unlink fail. */
  public static Path in(Path real, String name) {
    return FailingFiles.at(real, Failure.badInode(name));
  }
}
