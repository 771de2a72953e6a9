package dev.trivet.cli.coordination;

import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.locks.Held;
import dev.trivet.locks.Lock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "lock",
    description = {
      "Hold a lock until interrupted, or while a command runs.",
      "COMMAND gets the fencing token as TRIVET_LOCK_TOKEN and the lock's key as TRIVET_LOCK_KEY,",
      "and is terminated if the lock is lost. The exit code is COMMAND's."
    },
    footer = {
      "Exits with 7 if --wait expires and 1 if the lock is lost. -o value prints the token.",
      "Example: trivet lock nightly -- ./backup.sh"
    })
public final class LockCommand implements Callable<Integer> {
  @Mixin private final Connection connection = new Connection();
  @Mixin private final Output output = new Output();
  @Mixin private final QueueOptions turn = new QueueOptions();

  @Parameters(paramLabel = "NAME", index = "0", description = "The lock.")
  private String name = "";

  @Parameters(
      paramLabel = "COMMAND",
      index = "1..*",
      arity = "0..*",
      description = "The command to run while holding the lock, after '--'.")
  private List<String> command = List.of();

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (TrivetClient client = connection.connect();
        RunUnderLock runUnderLock = RunUnderLock.begin(output)) {
      Held held = acquire(client, runUnderLock);
      if (!command.isEmpty()) {
        return runUnderLock.run(command, held.token(), held.key(), held.lost());
      }
      output.show(
          () -> about(held),
          () -> List.of(Long.toString(held.token())),
          () -> output.line(Output.text(held.key()) + "\ttoken " + held.token()));
      throw runUnderLock.hold(held.lost());
    }
  }

  private Held acquire(TrivetClient client, RunUnderLock runUnderLock) throws InterruptedException {
    Duration wait = turn.waiting();
    try {
      Lock lock = new Lock(client, name, turn.ttl());
      return runUnderLock.turn(() -> lock.acquire(wait), Held::close);
    } catch (TimeoutException e) {
      throw ErrorCode.CHECK_FAILED.exception(
          "lock '%s' was not acquired within %d s".formatted(name, wait.toSeconds()), e);
    }
  }

  private static Struct about(Held held) {
    return Struct.newBuilder()
        .putFields("key", Value.newBuilder().setStringValue(Output.text(held.key())).build())
        .putFields("token", Value.newBuilder().setStringValue(Long.toString(held.token())).build())
        .build();
  }
}
