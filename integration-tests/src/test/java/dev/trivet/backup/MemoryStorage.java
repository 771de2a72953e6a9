package dev.trivet.backup;

import static java.util.Objects.requireNonNull;

import dev.trivet.backup.storage.Storage;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A storage that counts reads, can fail, and loses the puts that were not synced. */
final class MemoryStorage implements Storage {
  final Map<String, byte[]> files = new ConcurrentSkipListMap<>();
  final AtomicInteger packReads = new AtomicInteger();

  /** Gets "put NAME" or "delete NAME" before any change but that of a lock. */
  volatile Consumer<String> beforeChange = _ -> {};

  volatile Consumer<String> beforeRead = _ -> {};

  /** Files below "data" that are listed but not stored. */
  volatile Supplier<Stream<Entry>> listedData = Stream::empty;

  /** The time that the summaries of backups are listed with. That of other files is 0. */
  volatile long backupMillis;

  private final Set<String> unsynced = ConcurrentHashMap.newKeySet();

  List<String> names(String prefix) {
    return files.keySet().stream().filter(name -> name.startsWith(prefix)).toList();
  }

  byte[] file(String name) {
    return requireNonNull(files.get(name), name);
  }

  long bytes(String prefix) {
    return names(prefix).stream().mapToLong(name -> file(name).length).sum();
  }

  void losePower() {
    files.keySet().removeAll(unsynced);
    unsynced.clear();
  }

  @Override
  public void put(String name, byte[] content) {
    announce("put ", name);
    if (files.put(name, content) == null) {
      unsynced.add(name);
    }
  }

  @Override
  public void delete(String name) {
    announce("delete ", name);
    files.remove(name);
  }

  private void announce(String verb, String name) {
    if (!name.startsWith("locks/")) {
      beforeChange.accept(verb + name);
    }
  }

  @Override
  public byte @Nullable [] get(String name) {
    beforeRead.accept(name);
    packReads.addAndGet(name.startsWith("packs/") ? 1 : 0);
    return files.get(name);
  }

  @Override
  public void list(String directory, Consumer<Entry> visitor) {
    if (directory.equals("data")) {
      listedData.get().forEach(visitor);
    }
    files.forEach((name, file) -> {
      if (name.startsWith(directory + "/")) {
        visitor.accept(
            new Entry(name, file.length, directory.equals("backups") ? backupMillis : 0));
      }
    });
  }

  @Override
  public void sync() {
    unsynced.clear();
  }

  @Override
  public void sync(String name) {
    unsynced.remove(name);
  }

  @Override
  public String location() {
    return "memory";
  }

  @Override
  public void close() {}
}
