package dev.trivet.cli;

import static java.util.Objects.requireNonNull;

import dev.trivet.cli.admin.ClusterCommand;
import dev.trivet.cli.admin.DoctorCommand;
import dev.trivet.cli.admin.ScrubCommand;
import dev.trivet.cli.admin.SnapshotCommand;
import dev.trivet.cli.auth.AccessKeyCommand;
import dev.trivet.cli.auth.AuthCommand;
import dev.trivet.cli.auth.LoginCommand;
import dev.trivet.cli.auth.RoleCommand;
import dev.trivet.cli.auth.UserCommand;
import dev.trivet.cli.backup.BackupCommand;
import dev.trivet.cli.backup.StandbyCommand;
import dev.trivet.cli.coordination.ElectCommand;
import dev.trivet.cli.coordination.LeaseCommand;
import dev.trivet.cli.coordination.LockCommand;
import dev.trivet.cli.kv.CompactCommand;
import dev.trivet.cli.kv.DelCommand;
import dev.trivet.cli.kv.GetCommand;
import dev.trivet.cli.kv.PutCommand;
import dev.trivet.cli.kv.TxnCommand;
import dev.trivet.cli.kv.WatchCommand;
import dev.trivet.cli.objects.BlobCommand;
import dev.trivet.cli.objects.BucketCommand;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Errors;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.settings.Settings;
import dev.trivet.cli.usage.DfCommand;
import dev.trivet.cli.usage.TopCommand;
import dev.trivet.cli.volume.CsiCommand;
import dev.trivet.cli.volume.MountCommand;
import dev.trivet.cli.volume.UmountCommand;
import dev.trivet.cli.volume.VolumeCommand;
import dev.trivet.cli.volume.VolumePluginCommand;
import dev.trivet.cli.webhooks.WebhooksCommand;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

/** The program {@code trivet} as far as it talks to nodes. */
public final class Cli {
  /**
   * A JVM flag for programs that run Trivet's commands internally: the command ignores environment
   * variables and the settings file.
   */
  public static final String WITHOUT_SETTINGS = "-Dtrivet.settings=none";

  private static final String NAME_SECONDS = "networkaddress.cache.ttl";

  private Cli() {}

  /** The root command with the client's subcommands. */
  public static CommandLine commandLine() {
    return commandLine(commands());
  }

  /** As {@link #commandLineFor(Supplier, String...)}, where "all" are the client's subcommands. */
  public static CommandLine commandLineFor(String... arguments) {
    return commandLineFor(Cli::commandLine, arguments);
  }

  /**
   * The root command with only the subcommand that the arguments name.
   *
   * @param all the root with every subcommand, for the help, completion and an unknown name
   */
  public static CommandLine commandLineFor(Supplier<CommandLine> all, String... arguments) {
    CommandLine named = CommandIndex.build(commandWords(arguments));
    return named == null ? all.get() : commandLine(List.of(named));
  }

  /** The root command with only these subcommands. */
  public static CommandLine commandLine(List<?> commands) {
    CommandLine root = new CommandLine(new Root());
    for (Object command : commands) {
      root.addSubcommand(command);
    }
    return configure(root);
  }

  /** Adds a subcommand to one of the root's commands. */
  public static CommandLine addBelow(CommandLine root, String parent, Object command) {
    requireNonNull(root.getSubcommands().get(parent)).addSubcommand(command);
    return configure(root);
  }

  /** picocli applies these settings only to the subcommands that exist at the time. */
  private static CommandLine configure(CommandLine root) {
    Errors errors = new Errors();
    return root.setExecutionStrategy(Cli::run)
        .setExecutionExceptionHandler((failure, command, parsed) ->
            errors.handleExecutionException(explained(failure, command), command, parsed))
        .setParameterExceptionHandler(errors)
        .setHelpFactory(CommandHelp::new)
        .setUsageHelpWidth(CommandHelp.WIDTH)
        .setCaseInsensitiveEnumValuesAllowed(true)
        // An argument that begins with '@' is a value, or another program's: see 'lock'.
        .setExpandAtFiles(false);
  }

  /** Only the command knows whose password it has tried. */
  private static Exception explained(Exception failure, CommandLine command) {
    TrivetException error = Errors.errorOf(failure);
    for (CommandSpec mixin : command.getCommandSpec().mixins().values()) {
      if (error.code() == ErrorCode.AUTH_FAILED
          && mixin.userObject() instanceof Connection connection) {
        return connection.login().explain(error);
      }
    }
    return failure;
  }

  private static int run(ParseResult parsed) {
    try {
      return new CommandLine.RunLast().execute(parsed);
    } finally {
      CommandSpec command = parsed.asCommandLineList().getLast().getCommandSpec();
      for (CommandSpec mixin : command.mixins().values()) {
        if (mixin.userObject() instanceof Connection connection) {
          connection.disconnect();
        }
      }
    }
  }

  /** The client's subcommands. {@code CommandGroup} decides where the help lists each. */
  public static List<Object> commands() {
    return List.of(
        new GetCommand(),
        new PutCommand(),
        new DelCommand(),
        new TxnCommand(),
        new WatchCommand(),
        new LeaseCommand(),
        new LockCommand(),
        new ElectCommand(),
        new CompactCommand(),
        new BlobCommand(),
        new BucketCommand(),
        new VolumeCommand(),
        new MountCommand(),
        new UmountCommand(),
        new BackupCommand(),
        new StandbyCommand(),
        new SnapshotCommand(),
        new ClusterCommand(),
        new DfCommand(),
        new TopCommand(),
        new ScrubCommand(),
        new WebhooksCommand(),
        new LoginCommand(),
        new UserCommand(),
        new AccessKeyCommand(),
        new RoleCommand(),
        new AuthCommand(),
        new DoctorCommand(),
        new VolumePluginCommand(),
        new CsiCommand(),
        new CompletionCommand(),
        new VersionCommand());
  }

  /** Whether a node is to run. The file of settings may be named before the command. */
  public static boolean isServe(String... arguments) {
    return commandName(arguments).equals("serve");
  }

  /** The top-level command that the arguments name, without parsing them; empty if none. */
  public static String commandName(String... arguments) {
    int at = commandIndex(arguments);
    return at < arguments.length ? arguments[at] : "";
  }

  /** The arguments from the top-level command on. */
  public static List<String> commandWords(String... arguments) {
    List<String> words = List.of(withoutShorthand(arguments));
    return words.subList(Math.min(commandIndex(arguments), words.size()), words.size());
  }

  private static int commandIndex(String[] arguments) {
    String first = arguments.length == 0 ? "" : arguments[0];
    return first.equals("--config") ? 2 : first.startsWith("--config=") ? 1 : 0;
  }

  /** Runs a command, whose options may also come from the environment and a file. */
  public static int execute(CommandLine commandLine, String[] arguments) {
    boolean hasSettings = !System.getProperty("trivet.settings", "").equals("none");
    return execute(commandLine, arguments, hasSettings ? System.getenv() : Settings.NO_ENVIRONMENT);
  }

  static int execute(CommandLine commandLine, String[] typed, Map<String, String> environment) {
    String[] arguments = withoutShorthand(typed);
    // Node addresses change, so DNS results are cached for a few seconds only. gRPC has its own
    // cache, which follows the system property of the same name and defaults to 30 s.
    Security.setProperty(NAME_SECONDS, "5");
    System.setProperty(NAME_SECONDS, System.getProperty(NAME_SECONDS, "5"));
    String output = environment.get("TRIVET_OUTPUT");
    try {
      var _ = Settings.apply(commandLine, arguments, environment);
      if (isServe(arguments)) {
        Settings.requireTextInArgumentFiles(arguments);
      }
    } catch (TrivetException e) {
      return Errors.tell(commandLine.getErr(), e, arguments, output);
    }
    // Stack files give a node its options in a file.
    int code = commandLine.setExpandAtFiles(isServe(arguments)).execute(arguments);
    if (code != 0) {
      return code;
    }
    try {
      // Covers help and any other text that bypasses Output.
      Output.requireWritten(commandLine.getOut());
      return code;
    } catch (TrivetException e) {
      return Errors.tell(commandLine.getErr(), e, arguments, output);
    }
  }

  /**
   * Spells out {@code help [COMMAND]}, {@code status} and {@code --version}, which people try
   * first.
   */
  private static String[] withoutShorthand(String[] typed) {
    List<String> words = new ArrayList<>(List.of(typed));
    int at = commandIndex(typed);
    if (commandName(typed).equals("help")) {
      words.remove(at);
      if (!words.contains("--help") && !words.contains("-h")) {
        words.add("--help");
      }
    }
    if (at < words.size() && words.get(at).equals("status")) {
      words.add(at, "cluster");
    }
    if (commandName(typed).equals("--version")) {
      words.set(at, "version");
    }
    return words.toArray(String[]::new);
  }

  @Command(
      name = "trivet",
      description =
          "Replicated storage for containers: volumes, S3 objects and an etcd-compatible key-value store.",
      exitCodeOnInvalidInput = 2,
      footerHeading =
          "%nExit codes: 0 success, 1 failure, 2 usage, 3 not found or comparison false, 4 not applied,%n"
              + "5 outcome unknown, 6 not permitted, 7 check failed, 70 bug, 130 interrupted.%n"
              + "Options can also be set by TRIVET_* variables and a file: see docs/reference/settings.md.%n")
  private static final class Root {
    @Option(
        names = {"-h", "--help"},
        usageHelp = true,
        scope = CommandLine.ScopeType.INHERIT,
        description = "Show this help.")
    @SuppressWarnings("unused") // picocli handles the option; the field is never read.
    private boolean isHelpWanted;

    @Option(
        names = "--config",
        paramLabel = "FILE",
        scope = CommandLine.ScopeType.INHERIT,
        description = "Read settings from this file (TRIVET_CONFIG).")
    @SuppressWarnings("unused") // Looked for before the others: see Settings.
    private String config = "";
  }
}
