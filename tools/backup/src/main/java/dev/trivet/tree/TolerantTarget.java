package dev.trivet.tree;

import dev.trivet.errors.TrivetException;
import dev.trivet.localio.FileErrors;
import java.io.IOException;

/**
 * Lets an entry fail alone, or a directory with all that is below it. A failure of the root, or one
 * that would hit every entry, still ends the copy.
 */
public final class TolerantTarget implements TreeTarget {
  private final TreeTarget target;
  private final CopyListener listener;

  /** The last directory that has failed, with a final slash. Its entries follow it directly. */
  private String failedDirectory = "/";

  public TolerantTarget(TreeTarget target, CopyListener listener) {
    this.target = target;
    this.listener = listener;
  }

  @Override
  public long add(TreeEntry entry) throws IOException {
    if (entry.path().startsWith(failedDirectory)) {
      return LEFT_OUT;
    }
    try {
      long bytes = target.add(entry);
      if (bytes >= 0 && !entry.file().hasExactTime()) {
        listener.failed(
            entry.path(), "it is copied without its time, which is outside the years 1677 to 2262");
      }
      return bytes;
    } catch (IOException e) {
      if (entry.isRoot() || FileErrors.hitsAllFiles(e)) {
        throw e;
      }
      return fail(entry, FileErrors.reason(e));
    } catch (TrivetException e) {
      if (entry.isRoot() || !FileErrors.OF_ONE_FILE.contains(e.code())) {
        throw e;
      }
      return fail(entry, FileErrors.messageOf(e));
    }
  }

  private long fail(TreeEntry entry, String reason) {
    if (entry.isDirectory()) {
      failedDirectory = entry.path() + "/";
    }
    listener.failed(
        entry.path(), entry.isDirectory() ? reason + "; all below it is left out too" : reason);
    return LEFT_OUT;
  }

  @Override
  public void finish() throws IOException {
    target.finish();
  }
}
