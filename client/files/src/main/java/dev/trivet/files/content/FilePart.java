package dev.trivet.files.content;

import dev.trivet.files.session.Cluster;
import dev.trivet.files.writeback.FileBuffer;
import java.nio.ByteBuffer;

/**
 * A part of a file at one moment, which can be read without the cache's lock.
 *
 * @param certainSize what is left of the size if another mount truncates the file meanwhile
 * @param lacksAppends whether appends are buffered whose offset the cluster has yet to choose
 */
record FilePart(FileBuffer.View view, long size, long certainSize, boolean lacksAppends) {
  /** Fills the target from its position to its limit, or to the end of the file. */
  void read(Cluster cluster, long inode, long offset, ByteBuffer target) {
    int count = Math.clamp(size - offset, 0, target.remaining());
    ByteBuffer part = target.slice(target.position(), count);
    int stored = Math.clamp(view.storedEnd() - offset, 0, count);
    if (stored > 0 && !view.covers(offset, offset + stored)) {
      int read = cluster.read(inode, offset, part.limit(stored));
      if (read < stored) {
        count = Math.max(read, Math.clamp(certainSize - offset, 0, count));
      }
      part.limit(count);
    }
    view.layOver(part, offset);
    target.position(target.position() + count);
  }
}
