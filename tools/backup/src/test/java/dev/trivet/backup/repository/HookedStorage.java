package dev.trivet.backup.repository;

import dev.trivet.backup.storage.Storage;
import dev.trivet.errors.ErrorCode;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A storage that lets a test act, or fail, before each put and delete. */
class HookedStorage implements Storage {
  private final Storage real;
  private final Consumer<String> beforeChange;
  private final boolean isFull;

  HookedStorage(Storage real, Consumer<String> beforeChange) {
    this(real, beforeChange, false);
  }

  /** Accepts only empty files, like a disk without a free block. */
  static Storage full(Storage real) {
    return new HookedStorage(real, _ -> {}, true);
  }

  private HookedStorage(Storage real, Consumer<String> beforeChange, boolean isFull) {
    this.isFull = isFull;
    this.real = real;
    this.beforeChange = beforeChange;
  }

  @Override
  public void put(String name, byte[] content) {
    beforeChange.accept(name);
    if (isFull && content.length > 0) {
      throw ErrorCode.REPOSITORY_UNUSABLE.exception("no space left on device");
    }
    real.put(name, content);
  }

  @Override
  public void delete(String name) {
    beforeChange.accept(name);
    real.delete(name);
  }

  @Override
  public byte @Nullable [] get(String name) {
    return real.get(name);
  }

  @Override
  public void list(String directory, Consumer<Entry> visitor) {
    real.list(directory, visitor);
  }

  @Override
  public void sync() {
    real.sync();
  }

  @Override
  public String location() {
    return real.location();
  }

  @Override
  public void close() {
    real.close();
  }
}
