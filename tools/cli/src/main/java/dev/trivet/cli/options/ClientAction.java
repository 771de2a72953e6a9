package dev.trivet.cli.options;

import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A command with the options of a connection and of output. It exits with 0 unless it throws. */
public abstract class ClientAction implements Callable<Integer> {
  @Mixin protected final Connection connection = new Connection();
  @Mixin protected final Output output = new Output();

  protected abstract void run() throws IOException, InterruptedException;

  /** See {@link Connection#client}. */
  protected final TrivetClient client() {
    return connection.client();
  }

  @Override
  public final Integer call() throws IOException, InterruptedException {
    run();
    return 0;
  }
}
