package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Struct;
import com.google.protobuf.util.JsonFormat;
import dev.trivet.api.webhooks.WebhookReceiver;
import dev.trivet.bench.commands.BenchCommand;
import dev.trivet.cli.Cli;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.locks.Election;
import dev.trivet.locks.Leading;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/** Every command in every form of output, at a node. */
@Timeout(240)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
final class OutputFormsIT {
  private static final List<String> FORMS = List.of("table", "json", "yaml", "value");

  /** A field, an item of a list, what stands between two messages, or an empty message. */
  private static final String YAML_LINE =
      "---|\\{\\}| *(- )?(\"[^\"]+\"|[A-Za-z0-9_@]+):( .+)?| *-( .+)?";

  private static final String BACKUP_ID = "[0-9T]+Z-[0-9a-f]{8}\n";
  private static final String BENCH = "--seconds 0.2 --warmup 0 ";
  private static final String S3_KEY = "--access-key-id TKNONE --secret-key-file FILE";

  /**
   * Commands that are not here: those that put a volume into the file system need root and stay
   * until they are ended; two write bytes as they are, in no form; and what they print is one path
   * or nothing.
   */
  private static final Set<String> ELSEWHERE =
      Set.of("mount", "umount", "volume-plugin", "csi", "blob cat", "volume files cat", "login");

  /**
   * How a command is used. In arguments {@code @} stands for something that no other use has.
   *
   * @param before what is done first, commands separated by semicolons; may be empty
   * @param value what {@code -o value} prints, a regular expression
   */
  private record Use(String command, String before, String arguments, int code, String value) {
    static Use of(String command, String arguments, String value) {
      return new Use(command, "", arguments, 0, value);
    }

    static Use after(String before, String command, String arguments, String value) {
      return new Use(command, before, arguments, 0, value);
    }

    static Use refused(String command, String arguments, int code) {
      return new Use(command, "", arguments, code, "");
    }
  }

  private static final List<Use> USES =
      List.of(
          Use.of("get", "form/key", "1\n"),
          Use.of("put", "form/key 1 --prev-kv", "1\n"),
          Use.after("put form/@ 1", "del", "form/@", "1\n"),
          Use.of("txn", "--then put_form/t_1", "(?s).*"),
          Use.of("watch", "form/key --rev 2 --count 1", "(1\n)+"),
          Use.of("lease grant", "60", "[0-9a-f]+\n"),
          Use.after("lease grant 60 --id a@", "lease revoke", "a@", ""),
          Use.after("lease grant 60 --id b@", "lease keep-alive", "b@ --seconds 1", ""),
          Use.after("lease grant 60 --id c@", "lease timetolive", "c@", "[0-9]+\n"),
          Use.after("lease grant 60 --id d@", "lease list", "", "([0-9a-f]+\n)+"),
          Use.of("lock", "form/lock", "[0-9]+\n"),
          Use.of("elect", "--show form/office", "me\n"),
          Use.of("blob mb", "form-@", ""),
          Use.after("blob mb gone-@", "blob rb", "gone-@", ""),
          Use.of("blob cp", "FILE trivet:forms/@", "[0-9a-f]{64}\n"),
          Use.after("blob cp FILE trivet:forms/gone-@", "blob rm", "forms/gone-@", ""),
          Use.of("blob ls", "forms/kept", "kept\n"),
          Use.of("blob stat", "forms/kept", "[0-9a-f]+(-1)?\n"),
          Use.of("blob du", "forms", "[1-9][0-9]*\n"),
          Use.of("blob sync", "trivet:forms/ SCRATCH/sync-@", "(?s).*kept\n.*"),
          Use.after("blob mb quota-@", "blob update", "quota-@ --quota 1g", ""),
          Use.of("bucket create", "made-@ --versioning enabled", ""),
          Use.of("bucket ls", "", "(?s).*forms\n.*"),
          Use.of("bucket inspect", "forms", "forms\n"),
          Use.after("bucket create quota-@", "bucket update", "quota-@ --quota 1g", ""),
          Use.after(
              "blob cp --create-bucket FILE trivet:gone-@/", "bucket rm", "gone-@ --force", ""),
          Use.refused("bucket import", "no-url " + S3_KEY, 2),
          Use.of("bench mount", "SCRATCH --rows create-sync-1 --seconds 0.1", "[0-9.]+\n"),
          Use.of("bench site", "SCRATCH --rows page --seconds 0.1 --warm-up 0", "[0-9.]+\n"),
          Use.of("bench apps", "SCRATCH --rows git-push --seconds 0.1 --warm-up 0", "[0-9.]+\n"),
          Use.of("volume create", "form-@", "form-[0-9]+\n"),
          Use.of("volume inspect", "kept", "0\n"),
          Use.of("volume clone", "kept copy-@", "copy-[0-9]+\n"),
          Use.of("volume snapshot create", "kept s@", "kept@s[0-9]+\n"),
          Use.after("volume snapshot create kept l@", "volume snapshot ls", "kept", "(kept@.*\n)+"),
          Use.after("volume snapshot create kept d@", "volume snapshot rm", "kept d@", ""),
          Use.after(
              "volume create due-@", "volume snapshot schedule", "due-@ daily=2", "daily=2\n"),
          Use.after(
              "volume create undo-@;volume snapshot create undo-@ s",
              "volume rollback",
              "undo-@ s",
              "undo-[0-9]+@before-rollback-2\n"),
          Use.after("volume create in-@", "volume files cp", "FILE in-@:", "1\n"),
          Use.after(
              "volume create in-@;volume files cp FILE in-@:",
              "volume files ls",
              "in-@",
              "/file\n"),
          Use.after(
              "volume create in-@;volume files cp FILE in-@:",
              "volume files rm",
              "in-@:file",
              "1\n"),
          Use.after(
              "volume create in-@;volume files cp FILE in-@:",
              "volume files history",
              "in-@:file",
              "in-[0-9]+:/file\n"),
          Use.after(
              "volume create in-@;volume files cp FILE in-@:;volume create no-@",
              "volume files diff",
              "no-@ in-@",
              "/file\n"),
          Use.of("volume files du", "kept", "[0-9]+\n"),
          Use.of("df", "", "[0-9]+\n"),
          Use.of("top", "", "(?s).*"),
          Use.of("volume export", "kept FILE-@", "1\n"),
          Use.after("volume export kept FILE-@", "volume import", "imported-@ FILE-@", "1\n"),
          Use.of("volume ls", "", "(?s).*kept\n.*"),
          Use.refused("volume manifests", "nobody", ErrorCode.VOLUME_NOT_FOUND.exitCode()),
          Use.of("volume close-journal", "kept --accept-loss", ""),
          Use.after("volume create gone-@", "volume rm", "gone-@", ""),
          Use.of(
              "volume update",
              "kept --quota 1g --durability close --shared --sharing delegated",
              "kept\n"),
          Use.after(
              "volume create back-@;volume rm back-@",
              "volume undelete",
              "back-@",
              "back-[0-9]+\n"),
          Use.after("volume create old-@;volume rm old-@", "volume purge", "old-@", "1\n"),
          Use.after("user add o@:p", "blob chown", "forms o@", ""),
          Use.of("user add", "a@:p", ""),
          Use.after("user add p@:p", "user passwd", "p@:q", ""),
          Use.after("user add r@:p", "user rm", "r@", ""),
          Use.after("user add l@:p", "user ls", "", "(\\w+\n)+"),
          Use.after("user add g@:p;user grant-role g@ root", "user get", "g@", "root\n"),
          Use.after("user add h@:p", "user grant-role", "h@ root", ""),
          Use.after("user add i@:p;user grant-role i@ root", "user revoke-role", "i@ root", ""),
          Use.of("access-key create", "k@", "TK\\w{18}\n[0-9a-f]{40}\n"),
          Use.after("access-key create l@", "access-key ls", "l@", "TK\\w{18}\n"),
          Use.of("access-key import", "mover SCRATCH/key", "old-id\n"),
          Use.refused("access-key rm", "TKNONE", 3),
          Use.of(
              "blob presign",
              "forms/kept --s3-endpoint https://s3.invalid " + S3_KEY,
              "https://\\S+\n"),
          Use.refused("bench s3", "http://s3.invalid --clients 0 " + S3_KEY, 2),
          Use.of("role add", "a@", ""),
          Use.after("role add r@", "role rm", "r@", ""),
          Use.after("role add l@", "role ls", "", "(\\w+\n)+"),
          Use.after("role add g@;role grant g@ read key k", "role get", "g@", "read key 'k'\n"),
          Use.after("role add h@", "role grant", "h@ read volume v", ""),
          Use.after("role add i@;role grant i@ read bucket b", "role revoke", "i@ bucket b", ""),
          Use.refused("access-key confirm", "missing", ErrorCode.ACCESS_KEY_NOT_FOUND.exitCode()),
          Use.refused("auth enable", "", ErrorCode.ROOT_USER_NOT_FOUND.exitCode()),
          Use.of("auth disable", "", ""),
          Use.of("auth status", "", "off\n"),
          Use.of(
              "cluster set", "storage-access owner", "storage-access owner\ntrash-retention 24h\n"),
          Use.of("cluster erase-deleted", "", "[0-9]+\n"),
          Use.of("cluster finalize-upgrade", "", "[1-9][0-9]*\n"),
          Use.of("backup create", "--no-encryption --repo SCRATCH/repo", BACKUP_ID),
          Use.after(
              "backup create --no-encryption --repo SCRATCH/repo",
              "backup ls",
              "--repo SCRATCH/repo",
              "(" + BACKUP_ID + ")+"),
          Use.after(
              "backup create --no-encryption --repo SCRATCH/repo-@",
              "backup verify",
              "--repo SCRATCH/repo-@",
              BACKUP_ID),
          Use.after(
              "backup create --no-encryption --repo SCRATCH/repo",
              "backup restore",
              "--repo SCRATCH/repo --volume kept --as copy-@",
              BACKUP_ID),
          Use.after(
              "backup create --no-encryption --repo SCRATCH/repo;backup create --no-encryption --repo SCRATCH/repo",
              "backup prune",
              "--repo SCRATCH/repo --keep 1",
              "(" + BACKUP_ID + ")+"),
          Use.of("backup expect", "--every 1h", ""),
          Use.after(
              "backup create --repo SCRATCH/rekeyed --repo-key-file SCRATCH/key",
              "backup change-key",
              "SCRATCH/key --repo SCRATCH/rekeyed --repo-key-file SCRATCH/key",
              ""),
          Use.refused("standby follow", "--repo SCRATCH/repo --max-lag soon", 2),
          Use.refused("standby status", "", ErrorCode.STANDBY_REFUSED.exitCode()),
          Use.refused("standby promote", "", ErrorCode.STANDBY_REFUSED.exitCode()),
          Use.of("webhook set", "hook RECEIVER --type events", "hook\n"),
          Use.of("webhook ls", "", "hook\n"),
          Use.of("webhook test", "hook", ""),
          Use.of("webhook dismiss", "hook", ""),
          Use.refused("webhook skip", "hook", 2),
          Use.after("webhook set gone RECEIVER --type events", "webhook rm", "gone", ""),
          Use.after(
              "backup create --repo SCRATCH/hooks --repo-key-file SCRATCH/key",
              "backup definitions",
              "--repo SCRATCH/hooks --repo-key-file SCRATCH/key",
              "hook\n"),
          Use.of("bucket policy", "forms --remove", ""),
          Use.of("bucket cors", "forms --remove", ""),
          Use.of("bucket lifecycle", "forms --remove", ""),
          Use.after("bucket create rules-@", "bucket events add", "rules-@ hook", ".+\n"),
          Use.after(
              "bucket create rules-@;bucket events add rules-@ hook",
              "bucket events ls",
              "rules-@",
              ".+\n"),
          Use.after(
              "bucket create rules-@;bucket events add rules-@ hook",
              "bucket events rm",
              "rules-@ hook",
              ""),
          Use.of("snapshot save", "FILE-@", "[0-9]+\n"),
          Use.of("snapshot verify", "SNAPSHOT", "[0-9]+\n"),
          Use.refused("snapshot restore", "SNAPSHOT", 6),
          Use.of("cluster status", "", "n1\n"),
          Use.of("scrub start", "--wait", "CLEAN\n"),
          Use.after("scrub start", "scrub status", "--wait", "CLEAN\n"),
          Use.of("cluster events", "", "n1 started\n(.+\n)*"),
          Use.of("cluster members", "", "n1\n"),
          Use.refused("cluster add", "nobody", 3),
          Use.refused("cluster drain", "n1", 2),
          Use.of("cluster zone", "n1 rack-a", "n1\n"),
          Use.of("cluster promote", "n1", "n1\n"),
          Use.refused("cluster remove", "nobody", 3),
          Use.of("cluster transfer-leader", "n1", "n1\n"),
          Use.of("doctor", "--folder .", "((ok|warn|fail)\n)+"),
          Use.of("bench kv", BENCH + "--op get --clients 2 --keys 10", "[0-9]+\\.[0-9]\n"),
          Use.of("bench lease", BENCH + "--leases 2", "[0-9]+\\.[0-9]\n"),
          Use.of("bench watch", BENCH + "--watchers 2", "[0-9]+\\.[0-9]\n"),
          Use.of(
              "bench grow",
              BENCH + "--keys 1000 --writers 2 --puts-per-request 100",
              "([0-9]+\\.[0-9]\n)+"),
          Use.of(
              "bench churn",
              BENCH + "--objects 10 --writers 2 --rate 50 --progress-every 0 --sample-every 0.1",
              "([0-9]+\\.[0-9]\n)+"),
          Use.of("completion", "", "(?s).*transfer-leader.*"),
          Use.of("version", "", ".+\n"),
          Use.after("put form/c@ 1", "compact", "REVISION", "[0-9]+\n"));

  private final Path folder;
  private LocalCluster cluster;
  private TrivetClient client;
  private Leading office;
  private WebhookReceiver receiver;
  private int number = 1000;

  OutputFormsIT(@TempDir Path folder) {
    this.folder = folder;
  }

  @BeforeAll
  void start() throws Exception {
    receiver = new WebhookReceiver();
    cluster = LocalCluster.at(folder, 1, List.of("-XX:TieredStopAtLevel=1"));
    cluster.startAll();
    cluster.awaitReady(Duration.ofMinutes(2));
    client = TestClients.connect(cluster.endpoints());
    Files.writeString(folder.resolve("file"), "some bytes");
    Files.writeString(folder.resolve("key"), "old-id old-secret");
    for (String command :
        List.of(
            "put form/key 1",
            "blob cp --create-bucket FILE trivet:forms/kept",
            "volume create kept",
            "webhook set hook RECEIVER --type events",
            "snapshot save SNAPSHOT")) {
      run(command);
    }
    office =
        new Election(client, "form/office", Duration.ofMinutes(5))
            .campaign(ByteString.copyFromUtf8("me"), Duration.ofMinutes(1));
  }

  @AfterAll
  void stop() {
    if (office != null) {
      office.close();
    }
    TestClients.close(client, cluster);
    if (receiver != null) {
      receiver.close();
    }
  }

  static Stream<List<String>> commandsAndForms() {
    return USES.stream().flatMap(use -> FORMS.stream().map(form -> List.of(use.command, form)));
  }

  @ParameterizedTest
  @MethodSource("commandsAndForms")
  void aCommandPrintsWhatItsFormPromises(List<String> commandAndForm) throws Exception {
    String form = commandAndForm.getLast();
    Use use =
        USES.stream()
            .filter(each -> each.command.equals(commandAndForm.getFirst()))
            .findFirst()
            .orElseThrow();
    String own = Integer.toString(++number);
    for (String before : use.before.isEmpty() ? new String[0] : use.before.split(";")) {
      run(before.replace("@", own));
    }

    CommandRun ran =
        execute(words(use.command + " -o " + form + " " + use.arguments.replace("@", own)));

    if (use.command.equals("doctor")) {
      assertThat(ran.code()).as(ran.err()).isIn(0, 7);
    } else if (!use.command.equals("lock")) {
      assertThat(ran.code()).as(ran.err()).isEqualTo(use.code);
    }
    if (use.code == 0) {
      assertHasForm(ran.out(), form, use.value);
    } else {
      assertThat(ran.out()).isEmpty();
      assertErrorHasForm(ran.err(), form, use.code);
    }
  }

  @Test
  void everyCommandIsTriedInEveryForm() {
    Set<String> all = new TreeSet<>();
    collect(Cli.commandLine().addSubcommand(new BenchCommand()), "", all);
    Set<String> tried = new TreeSet<>(USES.stream().map(Use::command).toList());
    tried.addAll(ELSEWHERE);

    assertThat(tried).isEqualTo(all);
  }

  private static void collect(CommandLine command, String name, Set<String> leaves) {
    if (command.getSubcommands().isEmpty()) {
      leaves.add(name.strip());
      assertThat(command.getCommandSpec().findOption("--output") != null)
          .as("%s has the option --output", name)
          .isEqualTo(!name.endsWith(" cat"));
    }
    command.getSubcommands().forEach((part, inner) -> collect(inner, name + " " + part, leaves));
  }

  private static void assertHasForm(String out, String form, String value)
      throws InvalidProtocolBufferException {
    switch (form) {
      case "json" -> {
        assertThat(out).isNotEmpty();
        for (String line : out.lines().toList()) {
          JsonFormat.parser().merge(line, Struct.newBuilder());
          assertThat(line).startsWith("{");
        }
      }
      case "yaml" -> {
        assertThat(out).isNotEmpty();
        assertThat(out.lines()).allMatch(line -> line.matches(YAML_LINE));
      }
      case "value" -> assertThat(out).matches(value);
      default -> assertThat(out).isNotBlank().doesNotStartWith("{");
    }
  }

  private static void assertErrorHasForm(String err, String form, int code)
      throws InvalidProtocolBufferException {
    if (form.equals("json") || form.equals("yaml")) {
      Struct.Builder error = Struct.newBuilder();
      JsonFormat.parser().merge(err.strip(), error);
      assertThat(error.getFieldsMap().keySet()).contains("error", "message", "next");
      assertThat(error.getFieldsOrThrow("exit_code").getNumberValue()).isEqualTo(code);
    } else {
      assertThat(err.lines().toList()).hasSize(2).last().asString().startsWith("next: ");
    }
  }

  private void run(String command) throws Exception {
    CommandRun ran = execute(words(command));
    assertThat(ran.code()).as("%s: %s", command, ran.err()).isZero();
  }

  /** A word's underscores are spaces. */
  private List<String> words(String command) {
    List<String> words = new ArrayList<>();
    for (String word : Arrays.asList(command.split(" +"))) {
      words.add(
          word.equals("REVISION")
              ? Long.toString(revision())
              : word.replace("FILE", folder.resolve("file").toString())
                  .replace("SCRATCH", folder.toString())
                  .replace("SNAPSHOT", folder.resolve("snapshot").toString())
                  .replace("RECEIVER", receiver.url("/"))
                  .replace('_', ' '));
    }
    String first = words.getFirst();
    if (!List.of("version", "completion").contains(first)
        && !words.contains("verify")
        && Stream.of(
                "bench mount",
                "bench site",
                "bench apps",
                "backup ls",
                "backup prune",
                "backup change-key")
            .noneMatch(command::startsWith)
        && !command.contains(S3_KEY)) {
      words.addAll(List.of("--endpoints", cluster.endpoints().getFirst()));
    }
    return words;
  }

  private long revision() {
    return client.keys().prefix(ByteString.copyFromUtf8("form/key"), 1).getHeader().getRevision();
  }

  /** A lock is held until its command is ended, which is when it has said so. */
  private static CommandRun execute(List<String> words) throws InterruptedException {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    String[] arguments = words.toArray(String[]::new);
    int[] code = {-1};
    Thread command =
        Thread.ofPlatform()
            .start(() ->
                code[0] =
                    Cli.execute(
                        Cli.commandLineFor(arguments)
                            .setOut(new PrintWriter(out))
                            .setErr(new PrintWriter(err)),
                        arguments));
    if (words.getFirst().equals("lock")) {
      await().atMost(Duration.ofMinutes(1)).until(() -> out.toString().contains("\n"));
      command.interrupt();
    }
    command.join();
    return new CommandRun(code[0], out.toString(), err.toString());
  }
}
