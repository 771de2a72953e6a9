package dev.trivet.cli.backup;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import com.google.protobuf.ByteString;
import dev.trivet.localio.PathCalls;
import dev.trivet.nio.internal.VolumeProvider;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileTime;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The calls of a copy on the {@code java.nio} file system of a volume. */
public record ProviderCalls(FileSystem volume) implements PathCalls {
  @Override
  public Path linkTarget(ByteString target) {
    return VolumeProvider.linkTarget(volume, target);
  }

  @Override
  public @Nullable ByteString xattr(Path file, ByteString name) throws IOException {
    return VolumeProvider.xattr(file, name);
  }

  @Override
  public void setXattr(Path file, ByteString name, @Nullable ByteString value) throws IOException {
    VolumeProvider.setXattr(file, name, value);
  }

  @Override
  public void setTimes(Path file, long modifiedNanos, long accessedNanos) throws IOException {
    Files.getFileAttributeView(file, BasicFileAttributeView.class, NOFOLLOW_LINKS)
        .setTimes(
            FileTime.from(modifiedNanos, TimeUnit.NANOSECONDS),
            FileTime.from(accessedNanos, TimeUnit.NANOSECONDS),
            null);
  }
}
