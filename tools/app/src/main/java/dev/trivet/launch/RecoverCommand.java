package dev.trivet.launch;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.cli.admin.ScrubCommand;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Errors;
import dev.trivet.cli.output.Output;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.node.bootstrap.InitialMember.Addresses;
import dev.trivet.node.recovery.Recovery;
import dev.trivet.node.recovery.Rejoin;
import dev.trivet.proto.recovery.RecoveryReport;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code trivet cluster recover}. It is in this module because it works on the server's files. */
@Command(
    name = "recover",
    description =
        "Turn the data directory of the last surviving node into a new cluster of one member.",
    footer = {
      "Run it on the stopped node, only if a majority of the members is lost for good. It reports",
      "what may be lost and asks for confirmation. Other members can bring back only their extents,",
      "with --rejoin. -o value prints the new cluster's id. See docs/how-to/recover.md.",
      "Example: trivet cluster recover --data-dir /var/lib/trivet --dry-run"
    })
final class RecoverCommand implements Callable<Integer> {
  private static final long MAX_REVISION_BUMP = 1_000_000_000_000L;
  private static final int MAX_PORT = 65_535;
  private static final Pattern ADDRESS =
      Pattern.compile("(?:[\\w.-]+|\\[[\\w:.%]+]):([1-9][0-9]{0,4})");

  @Option(
      names = {"--data", "--data-dir"},
      required = true,
      paramLabel = "DIR",
      description = "The surviving node's data directory.")
  private Path data = Path.of("");

  @Option(names = "--dry-run", description = "Print the report and change nothing.")
  private boolean isDryRun;

  @Option(
      names = "--rejoin",
      description =
          "Instead, prepare another survivor to join the recovered cluster as a new node that keeps its extents.")
  private boolean isRejoin;

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean isConfirmed;

  @Option(
      names = "--bump-revision",
      paramLabel = "COUNT",
      description = "Skip this many more revisions of the keys, for a clock that is behind.")
  private long revisionBump;

  @Option(
      names = "--raft",
      paramLabel = "HOST:PORT",
      description = "The node's new Raft address (default: unchanged).")
  private @Nullable String raft;

  @Option(
      names = "--peer",
      paramLabel = "HOST:PORT",
      description = "The node's new peer address (default: unchanged).")
  private @Nullable String peer;

  @Option(
      names = "--client",
      paramLabel = "HOST:PORT",
      description = "The node's new client address (default: unchanged).")
  private @Nullable String client;

  @Mixin private final Output output = new Output();

  @Override
  public Integer call() throws IOException {
    if (revisionBump < 0 || revisionBump > MAX_REVISION_BUMP) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--bump-revision is %d; it must be 0 to %d".formatted(revisionBump, MAX_REVISION_BUMP));
    }
    if (isRejoin) {
      rejoin();
      return 0;
    }
    RecoveryReport result;
    try (Recovery recovery = prepare(() -> Recovery.prepare(data, revisionBump, this::moved))) {
      describe(
          recovery.report(), output.isJson() || output.isValue() ? output::hint : output::line);
      if (!isDryRun) {
        confirm(recovery.report().getMember());
        recovery.commit();
      }
      result = recovery.report();
    }
    output.show(
        () -> result,
        () -> isDryRun ? List.of() : List.of(result.getClusterId()),
        () ->
            output.line(
                isDryRun
                    ? "dry run: nothing was changed"
                    : "%s is now the only member of cluster %s. Start it with %s, then"
                            .formatted(
                                result.getMember(),
                                result.getClusterId(),
                                raft == null && peer == null && client == null
                                    ? "its usual options"
                                    : "'" + addressOptions(result) + "'")
                        + (result.getHasLayout()
                            ? " add the other survivors, prepared with --rejoin, and new nodes"
                            : " add empty nodes")
                        + " with 'trivet cluster add NAME'"));
    return 0;
  }

  private void rejoin() throws IOException {
    if (revisionBump != 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--bump-revision cannot be combined with --rejoin");
    }
    try (Rejoin rejoin = prepare(() -> Rejoin.prepare(data))) {
      var old = rejoin.former().self();
      Addresses addresses =
          moved(new Addresses(old.raftAddress(), old.peerAddress(), old.clientAddress()));
      RecoveryReport report =
          RecoveryReport.newBuilder()
              .setMember(old.name())
              .setFormerClusterId(rejoin.former().clusterId())
              .setRaftAddress(addresses.raft())
              .setPeerAddress(addresses.peer())
              .setClientAddress(addresses.client())
              .build();
      output.hint(
          "%s becomes a new node and keeps its extents; its store and log move to %s"
              .formatted(old.name(), rejoin.aside()));
      if (!isDryRun) {
        confirm(old.name());
        rejoin.commit(addresses);
      }
      output.show(
          () -> report,
          List::of,
          () ->
              output.line(
                  isDryRun
                      ? "dry run: nothing was changed"
                      : "start %s with '%s', then run 'trivet cluster add %s'"
                          .formatted(old.name(), addressOptions(report), old.name())));
    }
  }

  private interface Preparation<T> {
    T run() throws IOException;
  }

  private static <T> T prepare(Preparation<T> preparation) throws IOException {
    try {
      return preparation.run();
    } catch (AccessDeniedException e) {
      throw new CommandFailure(
          Errors.errorOf(e), "run this command as the user who owns the directory");
    } catch (TrivetException e) {
      throw switch (e.code()) {
        case DATA_FOREIGN ->
            new CommandFailure(
                e,
                "stop the node, and run this command as the owner of its data directory, which holds the file 'identity'");
        case DATA_CORRUPT ->
            new CommandFailure(
                e,
                "recover from another node's data directory, or run 'trivet backup restore' on a new cluster");
        default -> e;
      };
    }
  }

  private Addresses moved(Addresses former) {
    List<String> all =
        List.of(
            address("--raft", raft, former.raft()),
            address("--peer", peer, former.peer()),
            address("--client", client, former.client()));
    if (Set.copyOf(all).size() < all.size()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--raft, --peer and --client must differ, but would be " + String.join(", ", all));
    }
    return new Addresses(all.get(0), all.get(1), all.get(2));
  }

  private static String address(String option, @Nullable String given, String former) {
    if (given == null) {
      return former;
    }
    String text = given.strip();
    Matcher address = ADDRESS.matcher(text);
    if (!address.matches() || Integer.parseInt(address.group(1)) > MAX_PORT) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "%s must be HOST:PORT, such as %s; got '%s'".formatted(option, former, text));
    }
    return text;
  }

  private static String addressOptions(RecoveryReport report) {
    return "--raft %s --peer %s --client %s"
        .formatted(report.getRaftAddress(), report.getPeerAddress(), report.getClientAddress());
  }

  private static void describe(RecoveryReport report, Consumer<String> out) {
    out.accept(
        "member %s of cluster %s".formatted(report.getMember(), report.getFormerClusterId()));
    out.accept("addresses after the recovery: " + addressOptions(report));
    out.accept(
        "last log entry: index %d, term %d, written %s; later writes are lost"
            .formatted(
                report.getLastIndex(),
                report.getLastTerm(),
                Instant.ofEpochMilli(report.getLastWriteMillis())));
    out.accept("revision of the keys: " + report.getRevision());
    out.accept(
        "members to drop: "
            + (report.getFormerMembersCount() == 0
                ? "none"
                : String.join(", ", report.getFormerMembersList())));
    out.accept("mount sessions to end: " + report.getEndedSessions());
    out.accept("missing extents: " + report.getMissingExtents());
    ScrubCommand.printAffected(report.getAffectedList(), report.getAffectedTotal(), out);
    report.getWarningsList().forEach(warning -> out.accept("warning: " + warning));
  }

  private void confirm(String member) throws IOException {
    if (isConfirmed) {
      return;
    }
    output.hint("This cannot be undone. Type the member's name (" + member + ") to continue:");
    String response = new BufferedReader(new InputStreamReader(System.in, UTF_8)).readLine();
    if (response == null || !response.strip().equals(member)) {
      throw new CommandFailure(
          ErrorCode.INVALID_ARGUMENT.exception(
              "the recovery was not confirmed, and nothing was changed"),
          "run it again and type " + member + ", or pass --yes");
    }
  }
}
