package dev.trivet.cli.coordination;

import com.google.protobuf.util.Structs;
import com.google.protobuf.util.Values;
import dev.trivet.cli.options.ClientCall;
import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.locks.Held;
import dev.trivet.locks.Lock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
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
public final class LockCommand extends ClientCall {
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
    TrivetClient client = client();
    try (RunUnderLock runUnderLock = RunUnderLock.begin(output)) {
      Held held = acquire(client, runUnderLock);
      if (!command.isEmpty()) {
        return runUnderLock.run(command, held.token(), held.key(), held.lost());
      }
      String key = Output.text(held.key());
      String token = Long.toString(held.token());
      output.result(
          Structs.of("key", Values.of(key), "token", Values.of(token)),
          token,
          key + "\ttoken " + token);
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
}
