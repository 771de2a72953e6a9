package dev.trivet.launch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Struct;
import com.google.protobuf.util.JsonFormat;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The real program's configuration, as a process. */
@Tag("system")
final class ServeConfigIT {
  @TempDir private Path folder;

  @Test
  void eachValueIsShownWithWhereItIsFrom() throws Exception {
    Path file = folder.resolve("trivet.properties");
    Files.writeString(
        file,
        "serve.data = /srv/trivet\nserve.raft = h:2380\nserve.name = from-file\nget.limit = 5\n");

    Run run =
        run(
            Map.of("TRIVET_SERVE_NAME", "n7", "TRIVET_SERVE_PEER", "h:2381"),
            "serve",
            "--client",
            "h:2379",
            "--config",
            file.toString(),
            "--print-config");

    assertThat(run.code()).as(run.text()).isZero();
    assertThat(run.text().lines())
        .contains(
            "serve.name = n7  # environment TRIVET_SERVE_NAME",
            "serve.peer = h:2381  # environment TRIVET_SERVE_PEER",
            "serve.client = h:2379  # flag --client",
            "serve.data = /srv/trivet  # file " + file,
            "serve.max-txn-ops = 128  # default");
  }

  @Test
  void theConfigurationIsOneObjectForPrograms() throws Exception {
    Struct.Builder read = Struct.newBuilder();
    Map<String, String> set = Map.of("TRIVET_SERVE_DATA", "/srv", "TRIVET_SERVE_CLIENT", "h:3");

    Run run =
        run(set, "serve", "--name=n1", "--raft=h:1", "--peer=h:2", "--print-config", "-o", "json");

    assertThat(run.code()).as(run.text()).isZero();
    String object = run.text().lines().filter(line -> line.startsWith("{")).findFirst().orElse("");
    JsonFormat.parser().merge(object, read);
    Struct client = read.getFieldsOrThrow("serve.client").getStructValue();
    assertThat(client.getFieldsOrThrow("value").getStringValue()).isEqualTo("h:3");
    assertThat(client.getFieldsOrThrow("origin").getStringValue())
        .isEqualTo("environment TRIVET_SERVE_CLIENT");
  }

  @Test
  void aliasesWorkAsFlagsVariablesAndKeys() throws Exception {
    Path file = Files.writeString(folder.resolve("a.properties"), "serve.data-dir = /file\n");
    Map<String, String> environment = Map.of("TRIVET_SERVE_INITIAL_CLUSTER", "n1=h:1/h:2/h:3");

    Run fromFile = run(environment, "serve", "--config=" + file, "--print-config");
    Run overridden =
        run(Map.of("TRIVET_SERVE_DATA", "/env"), "serve", "--config=" + file, "--print-config");
    Run fromFlag = run(Map.of(), "serve", "--data-dir=/flag", "--print-config");

    assertThat(fromFile.text().lines())
        .contains(
            "serve.data = /file  # file " + file,
            "serve.initial = n1=h:1/h:2/h:3  # environment TRIVET_SERVE_INITIAL_CLUSTER");
    assertThat(overridden.text()).contains("serve.data = /env  # environment TRIVET_SERVE_DATA");
    assertThat(fromFlag.text()).contains("serve.data = /flag  # flag");
  }

  @Test
  void twoNamesOfOneSettingMustNotDisagree() throws Exception {
    Map<String, String> both = Map.of("TRIVET_SERVE_DATA", "/a", "TRIVET_SERVE_DATA_DIR", "/b");

    Run run = run(both, "serve", "--print-config");

    assertThat(run.code()).as(run.text()).isEqualTo(2);
    assertThat(run.text()).contains("TRIVET_SERVE_DATA and TRIVET_SERVE_DATA_DIR are the same");
  }

  @Test
  void onlyANodeWithoutPeerAddressesIsItsOwnInitialCluster() throws Exception {
    Run standalone = run(Map.of(), "serve", "--print-config");
    Run member = run(Map.of(), "serve", "--raft=h:1", "--peer=h:2", "--print-config");

    assertThat(standalone.text().lines())
        .contains(
            "serve.data = default.trivet  # default",
            "serve.initial = default=127.0.0.1:2380/127.0.0.1:2381/127.0.0.1:2379  # default");
    assertThat(member.text().lines()).contains("serve.initial =   # default");
  }

  /** As the stack file gives them. */
  @Test
  void aNodeTakesItsOptionsFromAFileThatIsNamedBehindAnAt() throws Exception {
    Path file = folder.resolve("node.options");
    Files.writeString(file, "--name n3\n--data /srv/trivet\n--raft h:2380\n--peer h:2381\n");

    Run run = run(Map.of(), "serve", "@" + file, "--client", "h:2379", "--print-config");

    assertThat(run.code()).as(run.text()).isZero();
    assertThat(run.text().lines()).contains("serve.name = n3  # flag --name");
  }

  @Test
  void anOptionsFileMayHaveAByteOrderMarkAndCarriageReturns() throws Exception {
    Path file = folder.resolve("node.options");
    String options =
        """
        --name n3
        # a comment
        --data "/srv/my data"
        --raft h:1
        --peer h:2
        """;
    Files.writeString(file, "\uFEFF" + options.replace("\n", " \r\n"));

    Run run = run(Map.of(), "serve", "@" + file, "--client", "h:3", "--print-config");

    assertThat(run.code()).as(run.text()).isZero();
    assertThat(run.text().lines())
        .contains("serve.name = n3  # flag --name", "serve.data = /srv/my data  # flag --data");
    Files.writeString(file, "\uFEFF" + options, StandardCharsets.UTF_16LE);
    assertThat(run(Map.of(), "serve", "@" + file, "--print-config").text())
        .contains("not UTF-8 text");
  }

  /** Its log is a node's then, too. */
  @Test
  void theFileOfSettingsMayBeNamedBeforeTheCommand() throws Exception {
    Path file = Files.writeString(folder.resolve("trivet.properties"), "serve.name = n3\n");
    Path options = folder.resolve("node.options");
    Files.writeString(options, "--raft h:1 --peer h:2 --client h:3 --log-format json\n");
    String data = "--data=" + Files.writeString(folder.resolve("no-folder"), "");

    Run shown =
        run(Map.of(), "--config", file.toString(), "serve", "@" + options, data, "--print-config");
    Run failed = run(Map.of(), "--config=" + file, "serve", "@" + options, data);

    assertThat(shown.code()).as(shown.text()).isZero();
    assertThat(shown.text().lines()).contains("serve.name = n3  # file " + file);
    assertThat(failed.code()).isNotZero();
    assertThat(failed.text().lines()).anyMatch(line -> line.startsWith("{\"time\""));
  }

  @Test
  void aMisspeltSettingDoesNotStartANode() throws Exception {
    Run run = run(Map.of("TRIVET_SERVE_NAM", "n7"), "serve", "--client", "h:2379");

    assertThat(run.code()).isEqualTo(2);
    assertThat(run.text()).contains("sets the unknown variable TRIVET_SERVE_");
  }

  /** They are exported where the command line is used, too. */
  @Test
  void whatTheStackFilesAskForIsNoSettingOfTheCommandLine() throws Exception {
    Map<String, String> asked = new HashMap<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(Path.of("../deploy"), "*.yml")) {
      for (Path file : files) {
        Matcher variable = Pattern.compile("\\$\\{(TRIVET_\\w+)").matcher(Files.readString(file));
        while (variable.find()) {
          asked.put(variable.group(1), "/none");
        }
      }
    }

    // The same addresses for both, on purpose.
    assertThat(asked.remove("TRIVET_ENDPOINTS")).isNotNull();
    assertThat(asked).hasSizeGreaterThan(5);
    assertThat(asked.keySet()).allMatch(name -> name.startsWith("TRIVET_STACK_"));
    assertThat(run(asked, "version").code()).isZero();
  }

  @Test
  void theKindOfTokensIsASettingAndAWrongOneDoesNotStartANode() throws Exception {
    String[] serve = {
      "serve",
      "--name",
      "n1",
      "--data",
      folder.resolve("data").toString(),
      "--raft",
      "h:1",
      "--peer",
      "h:2",
      "--client",
      "h:3",
      "--print-config"
    };
    Path file = folder.resolve("jwt.properties");
    Files.writeString(file, "serve.auth-token = jwt,sign-method=RS256,pub-key=/none\n");

    Run fine = run(Map.of("TRIVET_SERVE_AUTH_TOKEN", "simple"), serve);
    Run missing = run(Map.of("TRIVET_CONFIG", file.toString()), serve);
    Run unknown = run(Map.of("TRIVET_SERVE_AUTH_TOKEN", "jwt,public-key=x"), serve);

    assertThat(fine.text().lines())
        .contains("serve.auth-token = simple  # environment TRIVET_SERVE_AUTH_TOKEN");
    assertThat(missing.code()).as(missing.text()).isEqualTo(2);
    assertThat(missing.text()).contains("/none: there is no such file");
    assertThat(unknown.code()).as(unknown.text()).isEqualTo(2);
    assertThat(unknown.text()).contains("--auth-token: there is no option 'public-key'");
  }

  @Test
  void aDataFolderWithACommaInItsPathIsRefusedAndNotMade() throws Exception {
    Path data = folder.resolve("a,b");

    Run run =
        run(
            Map.of(),
            "serve",
            "--name=n1",
            "--data=" + data,
            "--raft=127.0.0.1:1",
            "--peer=127.0.0.1:1",
            "--client=127.0.0.1:1");

    assertThat(run.code()).as(run.text()).isEqualTo(2);
    assertThat(run.text()).contains("a comma in its path");
    assertThat(data).doesNotExist();
  }

  @Test
  void beyondLoopbackANodeWithoutProtectionDoesNotStartAndNamesTheCommands() throws Exception {
    Path data = folder.resolve("data");

    Run run = run(Map.of(), "serve", "--data=" + data, "--client=192.0.2.1:2379");

    assertThat(run.code()).as(run.text()).isEqualTo(2);
    assertThat(run.text())
        .contains(
            "lacks a secret, a login, TLS for clients",
            "subjectAltName=IP:192.0.2.1,",
            "--root-password-file root.password",
            "--insecure");
    assertThat(data).doesNotExist();
  }

  private record Run(int code, String text) {}

  private static Run run(Map<String, String> environment, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
    command.add(Main.class.getName());
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().putAll(environment);
    Process process = builder.start();
    try (InputStream said = process.getInputStream()) {
      String text = new String(said.readAllBytes(), StandardCharsets.UTF_8);
      return new Run(process.waitFor(), text);
    }
  }
}
