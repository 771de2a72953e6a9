package dev.trivet.cli;

import com.google.protobuf.util.Structs;
import com.google.protobuf.util.Values;
import dev.trivet.cli.output.Output;
import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
    name = "completion",
    description = "Print a completion script for bash and zsh.",
    footer = {
      "It also completes the names of volumes, snapshots, buckets and stacks.",
      "Example: source <(trivet completion)"
    })
final class CompletionCommand implements Callable<Integer> {
  enum Shell {
    bash,
    zsh
  }

  @Parameters(
      paramLabel = "SHELL",
      arity = "0..1",
      description = "bash or zsh, which get the same script.")
  @SuppressWarnings("unused") // It is only checked.
  private Shell shell = Shell.bash;

  @Mixin private final Output output = new Output();
  @Spec private CommandSpec command = CommandSpec.create();

  @Override
  public Integer call() {
    String script =
        AutoComplete.bash("trivet", command.root().commandLine())
            + NameCompletion.script(command.root());
    output.result(Structs.of("script", Values.of(script)), script, script);
    return 0;
  }
}
