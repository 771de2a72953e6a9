package dev.trivet.testing;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Sets the timeout of an {@code await()} that names none. Awaitility's own default of ten seconds
 * would test the speed of a busy machine. JUnit finds this class as a service.
 */
public final class DefaultWait implements LauncherSessionListener {
  @Override
  public void launcherSessionOpened(LauncherSession session) {
    Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
  }
}
