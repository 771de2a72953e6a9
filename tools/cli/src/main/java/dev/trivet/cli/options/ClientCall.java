package dev.trivet.cli.options;

import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A command with the options of a connection and of output. It returns its exit code. */
public abstract class ClientCall implements Callable<Integer> {
  @Mixin protected final Connection connection = new Connection();
  @Mixin protected final Output output = new Output();

  /** See {@link Connection#client}. */
  protected final TrivetClient client() {
    return connection.client();
  }
}
