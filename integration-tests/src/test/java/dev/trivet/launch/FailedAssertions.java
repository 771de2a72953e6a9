package dev.trivet.launch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Throwables;
import dev.trivet.common.CheckedJvms;
import dev.trivet.files.threads.LockOrder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Enables assertions in the processes that tests start, and fails the test during which one fails,
 * or during which a thread dies that a test has started. JUnit finds this class as a service.
 */
public final class FailedAssertions implements AfterEachCallback, AfterAllCallback {
  /**
   * Lock order violations on any thread of this JVM, and all failures of the tests' own threads.
   */
  private static final Queue<String> THREAD_FAILURES = new ConcurrentLinkedQueue<>();

  static {
    Thread.setDefaultUncaughtExceptionHandler(FailedAssertions::report);
    try {
      Path all = Files.createDirectories(Path.of("target", "assertions").toAbsolutePath());
      System.setProperty(CheckedJvms.PROPERTY, Files.createTempDirectory(all, "jvm").toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void report(Thread thread, Throwable failure) {
    String trace = Throwables.getStackTraceAsString(failure);
    System.err.print("Exception in thread \"" + thread.getName() + "\" " + trace);
    if ((failure instanceof AssertionError && trace.contains(LockOrder.class.getName()))
        || beginsInATest(failure)) {
      THREAD_FAILURES.add(trace);
    }
  }

  /** Whether the outermost of the project's frames is a test's. Tests may kill other threads. */
  private static boolean beginsInATest(Throwable failure) {
    return List.of(failure.getStackTrace()).reversed().stream()
        .map(StackTraceElement::getClassName)
        .filter(name -> name.startsWith("dev.trivet."))
        .findFirst()
        .map(name -> FailedAssertions.class.getResource("/" + name.replace('.', '/') + ".class"))
        .filter(file -> file.toString().matches(".*(/test-classes/|-tests\\.jar!).*"))
        .isPresent();
  }

  @Override
  public void afterEach(ExtensionContext context) throws IOException {
    requireNone();
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    requireNone();
  }

  static void requireNone() throws IOException {
    List<String> failures = new ArrayList<>(CheckedJvms.takeFailures());
    Stream.generate(THREAD_FAILURES::poll).takeWhile(Objects::nonNull).forEach(failures::add);
    assertThat(failures).as("failed assertions in other processes or threads").isEmpty();
  }
}
