package dev.trivet.cli.backup;

import dev.trivet.backup.repository.Progress;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.ProgressBar;

/** Shows progress on standard error: notes always, and a bar if that is a terminal. */
public final class TerminalProgress implements Progress, AutoCloseable {
  private final ProgressBar bar = ProgressBar.onTerminal();
  private final Output output;

  public TerminalProgress(Output output) {
    this.output = output;
  }

  @Override
  public void expect(long bytes) {
    bar.expect(bytes);
  }

  @Override
  public void advance(long bytes) {
    bar.advance(bytes);
  }

  @Override
  public void note(String text) {
    bar.print(() -> output.hint(text));
  }

  @Override
  public void close() {
    bar.close();
  }
}
