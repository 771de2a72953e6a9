package dev.trivet.launch;

import dev.trivet.errors.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Unmatched;

/**
 * The commands that the shell launcher implements. They are declared here so that they appear in
 * the help, and fail with a clear error where there is no launcher to run them.
 */
final class LauncherCommands {
  private LauncherCommands() {}

  static List<Callable<Integer>> all() {
    return List.of(new Test(), new Chaos(), new AotCache());
  }

  private abstract static class Placeholder implements Callable<Integer> {
    @Unmatched
    @SuppressWarnings("unused") // Makes picocli accept any argument.
    private List<String> arguments = new ArrayList<>();

    private final String requirement;

    Placeholder(String requirement) {
      this.requirement = requirement;
    }

    @Override
    public Integer call() {
      throw ErrorCode.INVALID_ARGUMENT.exception("this command needs " + requirement);
    }
  }

  @Command(
      name = "test",
      customSynopsis =
          "trivet test [NAME... | --quick | --system | --all] [--lint] [MAVEN_ARGUMENT...]",
      description = {
        "Build a source checkout and run its tests.",
        "A NAME is a test class or CLASS#METHOD; only what has changed is compiled for it.",
        "--quick runs only the fast in-process tests. --system runs the slower ones and those",
        "that need other programs. --all runs every test. These three include the static checks,",
        "which --lint adds to the default tier."
      },
      footer = "Example: trivet test --quick")
  private static final class Test extends Placeholder {
    Test() {
      super("./trivet in a source checkout");
    }
  }

  @Command(
      name = "chaos",
      customSynopsis = "trivet chaos [SUBCOMMAND] [OPTIONS]",
      description = "Inject faults into a test cluster and check its guarantees.",
      footer = {
        "Its own help lists the options. See also docs/design/chaos-testing.md.",
        "Example: trivet chaos --help"
      })
  private static final class Chaos extends Placeholder {
    Chaos() {
      super("the trivet launcher of a checkout or distribution, as its first argument");
    }
  }

  @Command(
      name = "aot-cache",
      aliases = "rehearse",
      description = {
        "Build the AOT caches that shorten startup.",
        "Run it once after unpacking a distribution. It takes about a minute."
      },
      footer = "Example: trivet aot-cache")
  private static final class AotCache extends Placeholder {
    AotCache() {
      super("the trivet launcher of a checkout or distribution, as its first argument");
    }
  }
}
