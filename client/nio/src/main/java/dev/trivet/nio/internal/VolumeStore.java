package dev.trivet.nio.internal;

import dev.trivet.nio.internal.vfs.Volume;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;
import org.jspecify.annotations.Nullable;

/** The space of a volume, as {@code df} shows it for a mount. */
final class VolumeStore extends FileStore {
  private final Volume volume;

  VolumeStore(Volume volume) {
    this.volume = volume;
  }

  @Override
  public String name() {
    return volume.name();
  }

  @Override
  public String type() {
    return VolumeUri.SCHEME;
  }

  @Override
  public boolean isReadOnly() {
    return volume.isReadOnly();
  }

  @Override
  public long getTotalSpace() throws IOException {
    return volume.usage().totalBytes();
  }

  @Override
  public long getUsableSpace() throws IOException {
    return volume.usage().freeBytes();
  }

  @Override
  public long getUnallocatedSpace() throws IOException {
    return getUsableSpace();
  }

  @Override
  public long getBlockSize() {
    return 4096;
  }

  @Override
  public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
    return NamedAttributes.VIEW_NAMES.containsKey(type);
  }

  @Override
  public boolean supportsFileAttributeView(String name) {
    return NamedAttributes.VIEWS.contains(name);
  }

  @Override
  public <V extends FileStoreAttributeView> @Nullable V getFileStoreAttributeView(Class<V> type) {
    return null;
  }

  @Override
  public Object getAttribute(String attribute) throws IOException {
    return switch (attribute) {
      case "totalSpace" -> getTotalSpace();
      case "usableSpace", "unallocatedSpace" -> getUsableSpace();
      default -> throw new UnsupportedOperationException("unknown attribute '" + attribute + "'");
    };
  }

  @Override
  public String toString() {
    return type() + ":" + name();
  }
}
