package dev.trivet.backup;

import dev.trivet.backup.repository.Progress;
import dev.trivet.backup.repository.RateLimit;
import dev.trivet.backup.repository.Repository;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** Keeps a command's notes. */
public final class NotedProgress implements Progress {
  final List<String> notes = new CopyOnWriteArrayList<>();

  volatile Runnable onExpect = () -> {};

  public Repository.Options options(@Nullable String key) {
    return new Repository.Options(key, new RateLimit(0), Duration.ZERO, this);
  }

  @Override
  public void expect(long bytes) {
    onExpect.run();
  }

  @Override
  public void advance(long bytes) {}

  @Override
  public void note(String text) {
    notes.add(text);
  }
}
