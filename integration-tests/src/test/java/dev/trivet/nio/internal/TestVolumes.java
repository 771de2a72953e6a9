package dev.trivet.nio.internal;

import dev.trivet.nio.internal.vfs.Volume;
import java.nio.file.FileSystem;
import org.jspecify.annotations.NullMarked;

/** Finds the volume behind a file system. */
@NullMarked
public final class TestVolumes {
  private TestVolumes() {}

  public static Volume of(FileSystem files) {
    return ((VolumeFileSystem) files).volume;
  }
}
