package dev.trivet.demo;

import dev.trivet.cli.Cli;
import dev.trivet.errors.ErrorCode;
import dev.trivet.local.LocalCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The demo command. Manages what remains from one run to the next. */
@Command(
    name = "demo",
    description = "Run three local nodes, kill the leader, and check that nothing was lost.",
    footer = {
      "",
      "Takes less than a minute. Exits with 0 if every check passes, otherwise with 7.",
      "The nodes listen on free loopback ports.",
      "Example: trivet demo --keep"
    })
public final class DemoCommand implements Callable<Integer> {
  @Spec private CommandSpec command = CommandSpec.create();

  @Option(names = "--keep", description = "Leave the nodes running, and print commands to try.")
  private boolean keeps;

  @Option(
      names = "--clean",
      description = "Stop the nodes that --keep left running, and delete their data.")
  private boolean cleans;

  @Option(
      names = {"--folder", "--work-dir"},
      paramLabel = "DIR",
      defaultValue = ".trivet/demo",
      description = "Directory for the nodes' data and logs (default: ${DEFAULT-VALUE}).")
  private Path directory = Path.of("");

  @Override
  public Integer call() throws IOException, InterruptedException {
    Narrator narrator = new Narrator(command.commandLine().getOut());
    DemoPidFile kept = new DemoPidFile(directory.toAbsolutePath().normalize());
    if (cleans) {
      int ended = kept.end();
      kept.delete();
      narrator.line("ended " + ended + " processes, deleted " + kept.directory());
      return 0;
    }
    kept.begin();
    Thread atEnd = new Thread(() -> endQuietly(kept), "demo-end");
    Runtime.getRuntime().addShutdownHook(atEnd);
    boolean staysRunning = false;
    try (Demo demo = new Demo(cluster(kept.directory()), kept, narrator)) {
      demo.run();
      staysRunning = keeps;
      if (keeps) {
        demo.printWhatToTry();
      }
    } finally {
      if (!staysRunning) {
        kept.end();
      }
      Runtime.getRuntime().removeShutdownHook(atEnd);
    }
    if (!narrator.broken().isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "failed: %s; the nodes' logs are in %s"
              .formatted(String.join("; ", narrator.broken()), kept.directory()));
    }
    if (!keeps) {
      kept.delete();
    }
    return 0;
  }

  /** Nodes and mounts that ignore the user's settings, which are meant for another cluster. */
  static LocalCluster cluster(Path directory) {
    return LocalCluster.at(directory, Demo.SIZE, List.of(Cli.WITHOUT_SETTINGS)).withS3();
  }

  /** When the demo is interrupted from the keyboard. */
  private static void endQuietly(DemoPidFile kept) {
    try {
      kept.end();
    } catch (IOException e) {
      System.err.println("failed to stop the nodes: " + e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
