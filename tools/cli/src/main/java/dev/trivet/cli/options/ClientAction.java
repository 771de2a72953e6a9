package dev.trivet.cli.options;

import java.io.IOException;

/** A command that exits with 0 unless it throws. */
public abstract class ClientAction extends ClientCall {
  protected abstract void run() throws IOException, InterruptedException;

  @Override
  public final Integer call() throws IOException, InterruptedException {
    run();
    return 0;
  }
}
