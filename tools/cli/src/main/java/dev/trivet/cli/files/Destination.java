package dev.trivet.cli.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.trivet.cli.backup.ProviderCalls;
import dev.trivet.localio.PathCalls;
import dev.trivet.localio.PendingFiles;
import dev.trivet.localio.RawPaths;
import dev.trivet.mount.kernel.Mounts;
import dev.trivet.nio.internal.vfs.NameCodec;
import dev.trivet.posix.Modes;
import dev.trivet.tree.CopyListener;
import dev.trivet.tree.DirectoryWriter;
import dev.trivet.tree.Keeps;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeFile;
import dev.trivet.tree.TreeTarget;
import dev.trivet.tree.VolumeDirectory;
import dev.trivet.tree.VolumeWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The last argument of {@code cp}. Only the links that the user has named in it are followed. */
sealed interface Destination {
  /** The type bits of what is there; 0 if nothing is. */
  int type() throws IOException;

  /** Whether it is a directory that an interrupted copy from this source has created. */
  boolean isUnfinished(String source);

  /** Whether it is in a volume, also through a mount. */
  boolean isInVolume();

  /**
   * The target for one source.
   *
   * @param name the entry of this directory that the source becomes; empty if it becomes the
   *     destination itself
   */
  TreeTarget.Browsable writer(String name, String source, Keeps keeps, CopyListener listener);

  /** Called after the last source. */
  void finish();

  /**
   * A local path, or one in a shared volume, which needs the {@code java.nio} provider to join its
   * mounts.
   */
  record OfPath(Path place) implements Destination {
    static OfPath at(Path named) throws IOException {
      return new OfPath(PendingFiles.find(named) == null ? named : named.toRealPath());
    }

    @Override
    public int type() throws IOException {
      return PendingFiles.find(place) == null
          ? 0
          : (Integer) Files.getAttribute(place, "unix:mode") & Modes.TYPE_BITS;
    }

    @Override
    public boolean isUnfinished(String source) {
      return DirectoryWriter.isUnfinished(place, source);
    }

    @Override
    public boolean isInVolume() {
      Path existing = place.toAbsolutePath();
      while (!Files.exists(existing) && existing.getParent() != null) {
        existing = existing.getParent();
      }
      try {
        return !PendingFiles.isLocal(place)
            || Files.getFileStore(existing).type().equals(Mounts.TYPE);
      } catch (IOException _) {
        // The mount table lacks the directory, as in a chroot.
        return false;
      }
    }

    @Override
    public TreeTarget.Browsable writer(
        String name, String source, Keeps keeps, CopyListener listener) {
      Path root = name.isEmpty() ? place : RawPaths.child(place, NameCodec.encode(name));
      return new DirectoryWriter(
              root,
              keeps,
              PendingFiles.isLocal(place)
                  ? PathCalls.LOCAL
                  : new ProviderCalls(place.getFileSystem()),
              listener)
          .from(source);
    }

    @Override
    public void finish() {}
  }

  /**
   * A path in a volume that the command has to itself.
   *
   * @param place as in a {@link TreeEntry}
   */
  record OfVolume(VolumeWriter volume, String place) implements Destination {
    @Override
    public int type() {
      TreeFile found = volume.fileAt(place);
      return found == null ? 0 : Modes.type(found.attributes());
    }

    @Override
    public boolean isUnfinished(String source) {
      return VolumeDirectory.isUnfinished(volume, place, source);
    }

    @Override
    public boolean isInVolume() {
      return true;
    }

    @Override
    public TreeTarget.Browsable writer(
        String name, String source, Keeps keeps, CopyListener listener) {
      String root =
          name.isEmpty() ? place : place + "/" + NameCodec.encode(name).toString(ISO_8859_1);
      return new VolumeDirectory(volume, root, keeps, listener).from(source);
    }

    @Override
    public void finish() {
      volume.finish();
    }
  }
}
