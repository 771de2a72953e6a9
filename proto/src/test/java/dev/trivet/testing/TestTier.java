package dev.trivet.testing;

import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestTag;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Knows the tier of the running test. A JVM runs one test at a time. JUnit finds this class as a
 * service.
 */
public final class TestTier implements TestExecutionListener {
  /** The running method, its class and the engine, innermost first. */
  private static final Deque<TestIdentifier> RUNNING = new ConcurrentLinkedDeque<>();

  /** Whether a test, or the setup of a class, is running that {@code ./trivet test} includes. */
  public static boolean isDefault() {
    TestIdentifier test = RUNNING.peek();
    return test != null
        && test.getParentId().isPresent()
        && !test.getTags().contains(TestTag.create("system"))
        && !test.getTags().contains(TestTag.create("long"));
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    RUNNING.push(test);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    RUNNING.remove(test);
  }
}
