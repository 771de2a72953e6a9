package dev.trivet.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Records skipped tests for the launcher's summary, because Maven's has neither names nor reasons.
 * Each line of the file that {@code trivet.skipped} names has a class, a tab and a reason. JUnit
 * finds this class as a service.
 */
public final class SkippedTests implements TestExecutionListener {
  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
      executionSkipped(test, result.getThrowable().map(Throwable::getMessage).orElse("no reason"));
    }
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    String file = System.getProperty("trivet.skipped");
    if (file == null) {
      return;
    }
    String text = reason.replace("Assumption failed:", "").strip().replaceAll("\\s+", " ");
    try {
      Files.writeString(
          Path.of(file), className(test) + "\t" + text + "\n", StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String className(TestIdentifier test) {
    return test.getUniqueIdObject().getSegments().stream()
        .filter(segment -> segment.getType().startsWith("class"))
        .map(UniqueId.Segment::getValue)
        .map(name -> name.substring(name.lastIndexOf('.') + 1))
        .findFirst()
        .orElse(test.getDisplayName());
  }
}
