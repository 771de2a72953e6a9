package dev.trivet.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.client.EtcdProcess;
import dev.trivet.client.TrivetClient;
import dev.trivet.locks.Held;
import dev.trivet.locks.Lock;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;

@Tag("system")
final class CliIT extends CommandsAtEtcd {
  /** Loads have very many options, and users and TLS beside. */
  private static final long MANY_LINES = 66;

  @Test
  void aValueIsPutPrintedAndDeleted() {
    int put = run("put", "k1", "v1");
    int get = run("get", "k1");

    assertThat(put).isZero();
    assertThat(get).isZero();
    assertThat(out.toString()).endsWith("v1" + System.lineSeparator());
    assertThat(run("del", "k1")).isZero();
    assertThat(run("get", "k1")).isEqualTo(3);
  }

  @Test
  void anErrorSaysWhatHappenedAndWhatToDoNext() {
    int code = run("get", "nothing-here");

    assertThat(code).isEqualTo(3);
    assertThat(err.toString().lines().toList())
        .endsWith("no key 'nothing-here'", "next: check the key's spelling");
  }

  @Test
  void aWrongUseHasItsOwnExitCode() {
    int code = commandLine().execute("put", "only-a-key");

    assertThat(code).isEqualTo(2);
    assertThat(err.toString()).contains("VALUE").contains("next: see 'trivet put --help'");
  }

  @Test
  void jsonHasTheGatewaysForm() {
    run("put", "j", "v");

    run("get", "j", "-o", "json");

    assertThat(out.toString()).contains("\"key\":\"ag==\"").contains("\"value\":\"dg==\"");
  }

  @Test
  void aWatchPrintsChangesFromARevisionOn() {
    run("put", "w", "1");
    run("del", "w");

    int code = run("watch", "w", "--rev", "1", "--count", "2");

    assertThat(code).isZero();
    assertThat(out.toString().lines().toList()).endsWith("PUT\tw\t1", "DELETE\tw\t");
  }

  @Test
  void everyFormSaysTheSame() {
    run("put", "form/a", "1");
    run("put", "form/b", "2");
    forget();

    run("get", "form/", "--prefix");
    run("get", "form/", "--prefix", "-o", "value", "--reverse");
    run("get", "form/", "--prefix", "-o", "yaml", "--limit", "1");
    run("get", "form/", "--prefix", "-o", "table", "--limit", "0", "--keys-only");
    run("get", "form/", "--prefix", "--count-only", "-o", "value");

    assertThat(out.toString().lines().filter(line -> !line.contains("_")))
        .startsWith("form/a\t1", "form/b\t2", "2", "1", "header:")
        .containsSubsequence("kvs:", "  version: \"1\"", "more: true")
        .endsWith("form/a", "form/b", "2");
    run("get", "form/", "--prefix", "--limit", "1");
    assertThat(err.toString()).contains("(more keys follow; see --limit)");
  }

  @Test
  void anErrorForProgramsIsOneObjectOnStandardError() {
    int code = run("get", "nothing-here", "-o", "json");

    assertThat(code).isEqualTo(3);
    assertThat(err.toString().lines().toList().getLast())
        .startsWith("{\"error\":\"KEY_NOT_FOUND\",\"message\":\"no key ")
        .endsWith("\"exit_code\":3}")
        .contains("\"next\":\"check the key");
  }

  @Test
  void aTransactionTellsByItsExitCodeWhetherItsComparesHeld() {
    int first =
        run("txn", "--when", "create(\"t\") = \"0\"", "--then", "put t 1", "--else", "get t");
    int second =
        run("txn", "--when", "create(\"t\") = \"0\"", "--then", "put t 2", "--else", "get t");

    assertThat(first).isZero();
    assertThat(second).isEqualTo(3);
    assertThat(out.toString().lines().toList()).containsExactly("SUCCESS", "OK", "FAILURE", "t\t1");
  }

  @Test
  void aLeaseIsGrantedUsedTimedAndRevoked() {
    assertThat(run("lease", "grant", "100", "--id", "abc")).isZero();
    assertThat(run("put", "leased", "v", "--lease", "abc")).isZero();
    assertThat(run("lease", "timetolive", "abc", "--keys")).isZero();
    assertThat(run("lease", "list", "-o", "value")).isZero();
    assertThat(run("lease", "keep-alive", "abc", "--seconds", "1")).isZero();
    assertThat(run("lease", "revoke", "abc")).isZero();
    assertThat(run("get", "leased")).isEqualTo(3);
    assertThat(run("lease", "keep-alive", "abc")).isEqualTo(3);
    assertThat(run("lease", "revoke", "xyz")).isEqualTo(2);

    assertThat(out.toString())
        .contains("lease abc, TTL 100 s")
        .contains("leased")
        .contains("revoked lease abc");
  }

  @Test
  void aCommandRunsUnderALockAndGivesItsExitCode(@TempDir Path folder) {
    String file = folder.resolve("said").toString();

    int code =
        run("lock", "cli", "--", "sh", "-c", "echo $TRIVET_LOCK_TOKEN > " + file + "; exit 42");
    int none = run("lock", "cli", "--", "/no/such/program");

    assertThat(code).isEqualTo(42);
    assertThat(none).isEqualTo(1);
    assertThat(Path.of(file)).content().matches("[0-9]+\n");
  }

  @Test
  void whatStandsBehindTheDashesIsTheCommandWhateverIsSaidBefore() {
    assertThat(run("elect", "dashes", "--", "sh", "-c", "exit 42")).isEqualTo(42);
    assertThat(run("elect", "dashes", "me", "--", "sh", "-c", "exit 43")).isEqualTo(43);
    assertThat(run("lock", "dashes", "--", "sh", "-c", "exit 44")).isEqualTo(44);
  }

  @Test
  void whoDoesNotGetTheLockInTimeIsTold() throws Exception {
    try (TrivetClient client = TrivetClient.connect(List.of(etcd.endpoint()));
        Held _ = new Lock(client, "taken", Duration.ofSeconds(30)).acquire(Duration.ofMinutes(1))) {
      assertThat(run("lock", "taken", "--wait", "1", "--", "true")).isEqualTo(7);
    }
    assertThat(err.toString()).contains("lock 'taken' was not acquired within 1 s");
  }

  @Test
  void aCommandIsEndedWhenItsLockIsLost(@TempDir Path folder) throws Exception {
    Path begun = folder.resolve("begun");
    String command = "touch " + begun + "; exec sleep 600";
    AtomicInteger code = new AtomicInteger(-1);
    Thread holder =
        Thread.ofVirtual()
            .start(() -> code.set(run("lock", "losing", "--ttl", "2", "--", "sh", "-c", command)));
    try (TrivetClient client = TrivetClient.connect(List.of(etcd.endpoint()))) {
      ByteString prefix = ByteString.copyFromUtf8("losing/");
      await().atMost(Duration.ofMinutes(1)).until(() -> Files.exists(begun));

      long lease = client.keys().prefix(prefix, 1).getKvs(0).getLease();
      var _ = client.leases().revoke(lease);
      holder.join();
    }

    assertThat(code.get()).isEqualTo(1);
    assertThat(err.toString()).contains("it was lost: the lease has expired");
  }

  @Test
  void theExitCodeIsTheCommandsThoughItsLockCannotBeGivenBack(@TempDir Path folder) {
    try (EtcdProcess ending = EtcdProcess.start(folder)) {
      CommandUse use = new CommandUse();
      Map<String, String> settings =
          Map.of("TRIVET_ENDPOINTS", ending.endpoint(), "TRIVET_TIMEOUT", "1");
      String command = "kill -9 " + ending.pid() + "; exit 42";

      int code = use.run(settings, "lock", "ending", "--", "sh", "-c", command);

      assertThat(code).isEqualTo(42);
      assertThat(use.errors())
          .singleElement()
          .asString()
          .startsWith("failed to release; it is freed when ");
    }
  }

  @Test
  void theExitCodeIsTheCommandsThoughItsOfficeCannotBeGivenBack(@TempDir Path folder) {
    try (EtcdProcess ending = EtcdProcess.start(folder)) {
      CommandUse use = new CommandUse();
      Map<String, String> settings =
          Map.of("TRIVET_ENDPOINTS", ending.endpoint(), "TRIVET_TIMEOUT", "1");
      String command = "kill -9 " + ending.pid();

      int code = use.run(settings, "elect", "ending", "me", "--", "sh", "-c", command);

      assertThat(code).isZero();
      assertThat(use.errors())
          .singleElement()
          .asString()
          .startsWith("failed to release; it is freed when ");
    }
  }

  @Test
  void anArgumentThatBeginsWithAtIsNoFile(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("body.json");
    Files.writeString(file, "words of the file");

    run("put", "at/file", "@" + file);
    run("put", "at/two", "@@bob");
    int code = run("lock", "comparing", "--", "test", "@" + file, "=", "@" + file);
    forget();
    run("get", "at/", "--prefix", "-o", "value");

    assertThat(code).isZero();
    assertThat(out.toString().lines()).containsExactly("@" + file, "@@bob");
  }

  @ParameterizedTest
  @CsvSource({"--prefix, 2", "--prefix=false, 1"})
  void aFlagIsWhatItIsGivenAsWhateverElseIsSet(String flag, String deleted) {
    run("put", "flag/a", "1");
    run("put", "flag/ab", "2");
    CommandUse use = new CommandUse();
    Map<String, String> settings =
        Map.of("TRIVET_ENDPOINTS", etcd.endpoint(), "TRIVET_DEL_PREFIX", "true");

    int code = use.run(settings, "del", flag, "flag/a", "-o", "value");

    assertThat(code).isZero();
    assertThat(use.out().strip()).isEqualTo(deleted);
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aWatchAndAListenerEndWhenNobodyReadsThem() {
    run("put", "unread/a", "1");
    CommandUse use = new CommandUse();
    String endpoints = "--endpoints=" + etcd.endpoint();

    assertThat(use.runUnread("watch", "unread/a", "--rev", "1", endpoints)).isEqualTo(1);
    assertThat(use.runUnread("elect", "--listen", "unread", endpoints)).isEqualTo(1);
  }

  @Test
  void anElectionShowsItsLeader() {
    assertThat(run("elect", "--show", "nobody")).isEqualTo(3);

    String shown = "for i in 1 2 3 4 5; do true; done";
    assertThat(run("elect", "cli", "me", "--", "sh", "-c", shown)).isZero();
  }

  @Test
  void aRevisionIsCompactedOnce() {
    run("put", "c", "1");
    run("put", "c", "2", "-o", "json");

    assertThat(run("compact", "1")).isZero();
    assertThat(run("compact", "1")).isNotZero();
  }

  @Test
  void theCompletionIsAScriptThatBashReads() throws Exception {
    assertThat(commandLine().execute("completion")).isZero();

    Process bash = new ProcessBuilder("bash", "-n").start();
    bash.getOutputStream().write(out.toString().getBytes(UTF_8));
    bash.getOutputStream().close();
    assertThat(bash.waitFor()).isZero();
    assertThat(out.toString()).contains("transfer-leader");
  }

  @Test
  void aBugHasItsOwnExitCodeAndSaysWhereItIs() {
    CommandLine commandLine = Cli.commandLine(List.of(new Broken())).setErr(new PrintWriter(err));

    int code = commandLine.execute("broken");

    assertThat(code).isEqualTo(70);
    assertThat(err.toString()).contains("a mistake of ours", "next: ", "Broken.call(");
  }

  @Command(name = "broken")
  private static final class Broken implements Callable<Integer> {
    @Override
    public Integer call() {
      throw new IllegalStateException("a mistake of ours");
    }
  }

  @Test
  void everyCommandHasHelpThatFitsAScreen() {
    List<CommandLine> commands =
        new ArrayList<>(List.of(Cli.commandLine(), Cli.commandLineFor("bench")));
    for (int i = 0; i < commands.size(); i++) {
      CommandLine command = commands.get(i);
      commands.addAll(command.getSubcommands().values());
      String name = command.getCommandSpec().qualifiedName();

      assertThat(command.getUsageMessage().lines().count())
          .as(command.getCommandSpec().qualifiedName())
          .isBetween(5L, name.startsWith("trivet bench ") ? MANY_LINES : 48L);
      assertThat(command.getCommandSpec().usageMessage().description())
          .as(command.getCommandSpec().qualifiedName())
          .isNotEmpty();
    }
  }
}
