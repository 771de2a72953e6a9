package dev.trivet.archive;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.cli.ArchiveSummary;
import dev.trivet.tree.CopyListener;
import dev.trivet.tree.FileSession;
import dev.trivet.tree.ImportMarker;
import dev.trivet.tree.SessionTree;
import dev.trivet.tree.TargetVolume;
import dev.trivet.tree.TolerantTarget;
import dev.trivet.tree.TreeCopy;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeSource;
import dev.trivet.tree.TreeWalk;
import dev.trivet.tree.VolumeWriter;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Exports and imports volumes as tar archives. */
public final class VolumeArchives {
  private VolumeArchives() {}

  /**
   * Writes an archive, depth first and in the order of the names. After a failure it has no end
   * marker.
   *
   * @param source VOLUME or VOLUME@SNAPSHOT
   * @param isExcluded as in {@link TreeSource#without}
   * @param warnings gets a warning for each socket, which tar cannot store
   */
  public static ArchiveSummary write(
      TrivetClient client,
      String source,
      Predicate<String> isExcluded,
      OutputStream out,
      Consumer<String> warnings)
      throws IOException {
    try (FileSession session =
            FileSession.openForReading(
                client, source, "trivet volume export", /* flushes= */ true);
        TreeSource files =
            new TreeWalk(SessionTree.root(session, /* wantsContent= */ true)).without(isExcluded)) {
      return summaryOf(TreeCopy.run(files, new TarWriter(out, warnings)));
    }
  }

  /**
   * How an archive is imported.
   *
   * @param strippedComponents as in {@link TarReader#TarReader}
   * @param isExcluded as in {@link TreeSource#without}
   * @param owner the user who gets the volume; empty for the usual one
   */
  public record Import(int strippedComponents, Predicate<String> isExcluded, String owner) {
    public static final Import ALL = new Import(0, _ -> false, "");
  }

  /**
   * Imports an archive into a new volume, an empty one, or one that has only what an interrupted
   * import has left. A later entry replaces an earlier one of the same path.
   */
  public static ArchiveSummary read(
      TrivetClient client, String volume, InputStream in, Import options, CopyListener listener)
      throws IOException {
    try (TarReader tar = new TarReader(in, options.strippedComponents())) {
      tar.requireArchive();
      try (TargetVolume target = TargetVolume.openOrCreate(client, volume, "trivet volume import");
          VolumeWriter writer = new VolumeWriter(target.session())) {
        if (!target.isNew() && !ImportMarker.begin(target.session(), writer)) {
          throw ErrorCode.VOLUME_EXISTS.exception(
              "volume " + volume + " is not empty: import into a new or empty volume");
        }
        TreeCopy.Totals totals;
        try {
          totals =
              TreeCopy.run(
                  tar.without(options.isExcluded().or(ImportMarker::isAt)),
                  new TolerantTarget(writer, listener));
        } catch (TrivetException e) {
          if (!target.isNew()) {
            listener.warn(
                "volume "
                    + volume
                    + " may hold a part of the archive, which the next import replaces",
                TreeEntry.ROOT);
          }
          throw e;
        }
        ImportMarker.end(writer);
        target.publish(options.owner());
        return summaryOf(totals);
      }
    }
  }

  private static ArchiveSummary summaryOf(TreeCopy.Totals totals) {
    return ArchiveSummary.newBuilder()
        .setEntries(totals.entries())
        .setDataBytes(totals.dataBytes())
        .build();
  }
}
