package dev.trivet.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import dev.trivet.localio.DiskMap;
import java.io.IOException;

/** Copies the entries of a source to a target, and recognizes the further names of a file. */
public final class TreeCopy {
  /**
   * What a copy has written.
   *
   * @param files the entries that are no directories
   */
  public record Totals(long entries, long files, long dataBytes) {}

  private TreeCopy() {}

  /** Copies and finishes a tree. Hard links stay hard links. */
  public static Totals run(TreeSource source, TreeTarget target) throws IOException {
    return run(source, target, /* findsHardLinks= */ true);
  }

  /** As the other. Unless it finds hard links, each name in a volume gets its own copy. */
  public static Totals run(TreeSource source, TreeTarget target, boolean findsHardLinks)
      throws IOException {
    long entries = 0;
    long files = 0;
    long dataBytes = 0;
    try (DiskMap firstPaths = new DiskMap()) {
      for (TreeEntry entry = source.next(); entry != null; entry = source.next()) {
        boolean isLinked =
            findsHardLinks && entry.attributes().getLinks() > 1 && !entry.isDirectory();
        ByteString inode = DiskMap.bytes(entry.attributes().getInode());
        ByteString first = isLinked ? firstPaths.get(inode) : null;
        long bytes =
            target.add(
                first == null
                    ? entry
                    : new TreeEntry(entry.path(), entry.file(), first.toString(ISO_8859_1)));
        if (isLinked && first == null && bytes != TreeTarget.LEFT_OUT) {
          firstPaths.put(inode, TreeEntry.bytes(entry.path()));
        }
        if (bytes < 0) {
          continue;
        }
        entries++;
        files += entry.isDirectory() ? 0 : 1;
        dataBytes += bytes;
      }
    }
    target.finish();
    return new Totals(entries, files, dataBytes);
  }
}
