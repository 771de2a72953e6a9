package dev.trivet.mount.process;

import dev.trivet.metrics.MetricsPage;
import java.nio.file.Path;

/** A mount that this process or its child serves. {@code VolumeMount} documents the methods. */
public interface ServedMount extends AutoCloseable {
  Path mountpoint();

  boolean isFenced();

  boolean isServed();

  void addMetrics(MetricsPage page);

  void awaitEnd() throws InterruptedException;

  @Override
  void close();
}
