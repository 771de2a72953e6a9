package dev.trivet.cli.coordination;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.Structs;
import com.google.protobuf.util.Values;
import dev.trivet.cli.options.ClientCall;
import dev.trivet.cli.options.Termination;
import dev.trivet.cli.output.Output;
import dev.trivet.client.Watch;
import dev.trivet.errors.ErrorCode;
import dev.trivet.locks.Election;
import dev.trivet.locks.Leading;
import dev.trivet.proto.etcd.KeyValue;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

@Command(
    name = "elect",
    description = {
      "Campaign in an election and publish VALUE as leader, or print the current leader.",
      "Leads until interrupted, or until COMMAND exits (see 'lock')."
    },
    footer = {
      "Exits with 7 if --wait expires, 1 if leadership is lost, and 3 if --show finds no leader.",
      "Example: trivet elect primary \"$HOSTNAME\" -- ./primary.sh"
    })
public final class ElectCommand extends ClientCall {
  @Spec private CommandSpec spec = CommandSpec.create();

  @Mixin private final QueueOptions turn = new QueueOptions();

  @Parameters(paramLabel = "NAME", index = "0", description = "The election.")
  private String name = "";

  @Parameters(
      paramLabel = "VALUE",
      index = "1",
      arity = "0..1",
      defaultValue = "",
      description = "The value to publish as leader.")
  private String value = "";

  @Parameters(
      paramLabel = "COMMAND",
      index = "2..*",
      arity = "0..*",
      description = "The command to run as leader, after '--'.")
  private List<String> command = List.of();

  @Option(names = "--listen", description = "Print each new leader.")
  private boolean isListening;

  @Option(names = "--show", description = "Print the current leader and exit.")
  private boolean isShowing;

  @Override
  public Integer call() throws IOException, InterruptedException {
    tellCommand(spec.commandLine().getParseResult());
    Election election = new Election(client(), name, turn.ttl());
    if (isShowing) {
      print(
          election
              .leader()
              .orElseThrow(() ->
                  ErrorCode.KEY_NOT_FOUND.exception(
                      "there is no leader in election '" + name + "'")));
      return 0;
    }
    return isListening ? listen(election) : lead(election);
  }

  /**
   * Everything after '--' is COMMAND. There the parser only stops accepting options and keeps
   * counting positions, so without a VALUE it takes the first word of COMMAND for VALUE.
   */
  private void tellCommand(ParseResult parsed) {
    List<String> words = parsed.originalArgs();
    int end = words.indexOf("--");
    if (end >= 0 && parsed.hasMatchedPositional(1) && words.size() - end - 2 == command.size()) {
      command = List.copyOf(words.subList(end + 1, words.size()));
      value = "";
    }
  }

  private int lead(Election election) throws IOException, InterruptedException {
    try (RunUnderLock runUnderLock = RunUnderLock.begin(output)) {
      Leading leading = campaign(election, runUnderLock);
      if (!command.isEmpty()) {
        return runUnderLock.run(command, leading.token(), leading.key(), leading.lost());
      }
      print(
          KeyValue.newBuilder()
              .setKey(leading.key())
              .setValue(ByteString.copyFromUtf8(value))
              .setCreateRevision(leading.token())
              .build());
      throw runUnderLock.hold(leading.lost());
    }
  }

  private Leading campaign(Election election, RunUnderLock runUnderLock)
      throws InterruptedException {
    Duration wait = turn.waiting();
    try {
      return runUnderLock.turn(
          () -> election.campaign(ByteString.copyFromUtf8(value), wait), Leading::close);
    } catch (TimeoutException e) {
      throw ErrorCode.CHECK_FAILED.exception(
          "not elected in '%s' within %d s".formatted(name, wait.toSeconds()), e);
    }
  }

  private int listen(Election election) throws InterruptedException {
    CompletableFuture<Void> unprinted = new CompletableFuture<>();
    try (Watch watch = election.observe(Termination.orFail(unprinted, this::print))) {
      Termination.ofEither(unprinted, watch.ended());
      return 0;
    }
  }

  private void print(KeyValue leader) {
    String key = Output.text(leader.getKey());
    String said = Output.text(leader.getValue());
    String token = Long.toString(leader.getCreateRevision());
    output.result(
        Structs.of("key", Values.of(key), "value", Values.of(said), "token", Values.of(token)),
        said,
        key + "\t" + said + "\ttoken " + token);
  }
}
