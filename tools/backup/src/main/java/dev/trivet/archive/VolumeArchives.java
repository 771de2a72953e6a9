package dev.trivet.archive;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.cli.ArchiveSummary;
import dev.trivet.tree.FileSession;
import dev.trivet.tree.SessionTree;
import dev.trivet.tree.TreeCopy;
import dev.trivet.tree.TreeWalk;
import dev.trivet.tree.VolumeWriter;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.function.Consumer;

/** Exports and imports volumes as tar archives. */
public final class VolumeArchives {
  private VolumeArchives() {}

  /**
   * Writes an archive, depth first and in the order of the names. After a failure it has no end
   * marker.
   *
   * @param source VOLUME or VOLUME@SNAPSHOT
   * @param warnings gets a warning for each socket, which tar cannot store
   */
  public static ArchiveSummary write(
      TrivetClient client, String source, OutputStream out, Consumer<String> warnings)
      throws IOException {
    try (FileSession session = FileSession.openForReading(client, source, "trivet volume export");
        TreeWalk files = new TreeWalk(SessionTree.root(session, /* wantsContent= */ true))) {
      return summaryOf(TreeCopy.run(files, new TarWriter(out, warnings)));
    }
  }

  /**
   * Imports an archive into an empty volume, which is created if it does not exist. A later entry
   * replaces an earlier one of the same path. After a failure a volume that was created here is
   * removed again.
   *
   * @param strippedComponents as in {@link TarReader#TarReader}
   * @param warnings gets a warning if a partial import remains
   */
  public static ArchiveSummary read(
      TrivetClient client,
      String volume,
      InputStream in,
      int strippedComponents,
      Consumer<String> warnings)
      throws IOException {
    boolean isNew = false;
    boolean hasBegun = false;
    try (TarReader tar = new TarReader(in, strippedComponents)) {
      tar.requireArchive();
      isNew = FileSession.createVolumeIfAbsent(client, volume);
      try (FileSession session = FileSession.open(client, volume, "trivet volume import");
          VolumeWriter target = new VolumeWriter(session)) {
        if (!session.isEmpty()) {
          throw ErrorCode.VOLUME_EXISTS.exception(
              "volume " + volume + " is not empty: import into a new or empty volume");
        }
        hasBegun = true;
        return summaryOf(TreeCopy.run(tar, target));
      }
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

  private static ArchiveSummary summaryOf(TreeCopy.Totals totals) {
    return ArchiveSummary.newBuilder()
        .setEntries(totals.entries())
        .setDataBytes(totals.dataBytes())
        .build();
  }
}
