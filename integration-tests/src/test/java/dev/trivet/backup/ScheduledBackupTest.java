package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.cli.backup.FollowOptions;
import dev.trivet.cli.backup.RepositoryOptions;
import dev.trivet.cli.backup.RetentionOptions;
import dev.trivet.cli.backup.ServiceCommand;
import dev.trivet.cli.backup.ServiceCommands;
import dev.trivet.cli.output.Output;
import dev.trivet.proto.backup.BackupVerification;
import dev.trivet.proto.console.Finding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** The command lines that {@code trivet swarm} gives its services, run in this process. */
@Tag("long")
final class ScheduledBackupTest {
  @TempDir private Path directory;

  private static final class Options {
    @Mixin final RepositoryOptions repo = new RepositoryOptions();
    @Mixin final RetentionOptions keep = new RetentionOptions();
    @Mixin final FollowOptions follow = new FollowOptions();
    @Mixin final Output output = new Output();
  }

  @Test
  void damageIsAFindingAndStopsPruningUntilAVerificationPasses() throws Exception {
    try (EmbeddedSftpServer ssh = new EmbeddedSftpServer(directory.resolve("ssh"));
        BackupNode node = new BackupNode(directory.resolve("node"));
        BackupNode standby = new BackupNode(directory.resolve("standby"))) {
      Path key = Files.writeString(directory.resolve("key"), "the key of the schedule\n");
      String repo = ssh.repo() + " --repo-key-file " + key;
      // The schedule's command gets the key only as its default.
      Options options =
          CommandLine.populateCommand(new Options(), ("--keep 1" + ssh.repo()).split(" "));
      ServiceCommands commands = new ServiceCommands(options.repo, options.output);
      String scheduled = lineOf(commands.backup("1h", "7d", options.keep, () -> key));
      node.importFiles("volume", "file", BackupNode.text(1, 1_500_000));
      var _ = node.run("backup create" + repo);
      assertThat(standby.run(lineOf(commands.standby(options.follow)) + " --once"))
          .contains("applied");
      Path damaged = TestCluster.files(directory.resolve("ssh/repo/data")).getFirst();
      Files.write(damaged, new byte[(int) Files.size(damaged)]);

      runOneRound(node, scheduled);
      assertThat(node.run("cluster status"))
          .contains("expected every 1h", "2 of 2 backups are damaged");
      assertThat(TestCluster.files(directory.resolve("ssh/repo/backups"))).hasSize(2);
      var _ = node.run("backup verify --quick" + repo);
      assertThat(findings(node)).contains(Finding.Kind.BACKUP_VERIFICATION_FAILED);

      assertThat(node.attempt("backup verify --delete-damaged" + repo).code()).isEqualTo(7);
      var _ = node.run("backup create" + repo);
      var _ = node.run("backup verify" + repo);
      BackupVerification passed = node.client.cluster().status().getBackup().getVerification();
      runOneRound(node, scheduled);
      assertThat(findings(node)).doesNotContain(Finding.Kind.BACKUP_VERIFICATION_FAILED);
      assertThat(TestCluster.files(directory.resolve("ssh/repo/backups"))).hasSize(1);
      assertThat(node.client.cluster().status().getBackup().getVerification())
          .as("not due after a restart")
          .isEqualTo(passed);

      var _ = node.run("backup expect --reset");
      assertThat(node.run("cluster status")).doesNotContain("expected every");
    }
  }

  @Test
  void aScheduleVerifiesByDefaultAndABackupOfCronWhenThatIsDue() throws Exception {
    try (BackupNode node = new BackupNode(directory.resolve("node"))) {
      String create = "backup create --no-encryption --repo " + directory.resolve("repo");

      runOneRound(node, create + " --every 1h");

      BackupVerification first = node.client.cluster().status().getBackup().getVerification();
      assertThat(first.getEndedMillis()).isPositive();
      assertThat(node.attempt(create + " --verify-every 1d").err()).doesNotContain("verified");
      await()
          .untilAsserted(() ->
              assertThat(node.attempt(create + " --verify-every 1s").err()).contains("verified"));
    }
  }

  /** Stops the command in its pause between two backups. */
  static void runOneRound(BackupNode node, String command) throws InterruptedException {
    Thread thread =
        Thread.ofPlatform().daemon().start(() -> System.out.println(node.attempt(command)));
    try {
      await().atMost(TestCluster.PATIENCE).until(() -> !thread.isAlive() || isPausing(thread));
    } finally {
      thread.interrupt();
    }
    thread.join();
  }

  private static boolean isPausing(Thread thread) {
    List<String> classes =
        Stream.of(thread.getStackTrace()).map(StackTraceElement::getClassName).toList();
    List<String> sleeps = List.of("java.lang.Thread", "dev.trivet.cli.backup.BackupCreateCommand");
    return Collections.indexOfSubList(classes, sleeps) >= 0;
  }

  private String lineOf(ServiceCommand command) throws IOException {
    List<String> words = new ArrayList<>(command.arguments());
    for (Map.Entry<String, String> file : command.files().entrySet()) {
      words.add(
          "--"
              + file.getKey()
              + "="
              + Files.writeString(directory.resolve(file.getKey()), file.getValue()));
    }
    return String.join(" ", words);
  }

  private static List<Finding.Kind> findings(BackupNode node) {
    return node.client.cluster().status().getVerdict().getFindingsList().stream()
        .map(Finding::getKind)
        .toList();
  }
}
