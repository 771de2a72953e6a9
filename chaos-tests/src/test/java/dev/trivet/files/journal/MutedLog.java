package dev.trivet.files.queue;

import java.io.OutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Discards the log during a search, in which holders warn of thousands of lost segments. */
public final class MutedLog implements BeforeEachCallback, AfterEachCallback {
  private final PrintStream original = System.err;

  @Override
  public void beforeEach(ExtensionContext context) {
    System.setErr(new PrintStream(OutputStream.nullOutputStream()));
  }

  @Override
  public void afterEach(ExtensionContext context) {
    System.setErr(original);
  }
}
