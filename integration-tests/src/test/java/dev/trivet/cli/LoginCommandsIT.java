package dev.trivet.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.trivet.cli.swarm.SwarmCommand;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.installer.deployment.Account;
import dev.trivet.installer.deployment.ClientConfiguration;
import dev.trivet.installer.pki.Pem;
import dev.trivet.local.CommandRun;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.NodeTls;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Logins, passwords and their errors, with the settings file that a user has. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class LoginCommandsIT {
  private final Path directory;
  private final TestCertificates certificates;
  private final InProcessCluster cluster;
  private final String endpoint;
  private final Path root;

  LoginCommandsIT(@TempDir Path directory) throws Exception {
    this.directory = directory;
    certificates = new TestCertificates(directory, "ca").sign("node");
    Files.writeString(
        directory.resolve("named.ext"), "subjectAltName=DNS:localhost,DNS:storage.test");
    certificates.openssl(
        List.of(
            "x509 -req -days 9 -in node.csr -out named.pem -CA ca.pem -CAkey ca.key -extfile named.ext"
                .split(" ")));
    Path key = certificates.key("node");
    NodeTls tls =
        new NodeTls(
            Certificates.read(
                new TlsFiles(certificates.certificate("named"), key, null), InstantSource.system()),
            Certificates.read(
                new TlsFiles(certificates.certificate("node"), key, certificates.authority()),
                InstantSource.system()));
    cluster = new InProcessCluster(directory, 1, options -> options.with(tls));
    cluster.awaitStart("n1");
    endpoint = cluster.endpoint().replace("127.0.0.1", "localhost");
    root = settings("root", "first");
    await()
        .until(() ->
            attempt(root, "cluster status")
                .out()
                .contains("feature level " + FeatureLevel.HIGHEST));
    for (String command :
        List.of("user add root:first", "user grant-role root root", "auth enable")) {
      run(root, command);
    }
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @Test
  void aUserChangesItsOwnPasswordAndItsNextCommandWorks() throws IOException {
    run(root, "user add ann:given");
    Path own = settings("ann", "given");

    run(own, "user passwd ann:chosen");
    run(root, "user passwd root:second");

    run(own, "volume ls");
    run(root, "volume ls");
    assertThat(attempt(own, "volume ls --user ann:given").code()).isEqualTo(6);
    assertThat(attempt(own, "user passwd root:mine").err())
        .contains("user 'ann' needs the role root");
    assertThat(directory.resolve("ann.password")).hasContent("chosen");
  }

  @Test
  void rootsPasswordIsNotChangedBehindTheBackOfASwarm() throws IOException {
    Path written =
        new ClientConfiguration(directory.resolve("swarm"))
            .write(List.of("localhost"), "", new Account("root", "any"));

    assertThat(attempt(written, "user passwd root:other --endpoints " + endpoint).err())
        .contains("run 'trivet swarm passwd root'");
    run(root, "volume ls");
  }

  @Test
  void anErrorNamesThePasswordThePermissionAndTheCertificatesNames() throws IOException {
    run(root, "user add bob:secret");
    Path bob = settings("bob", "secret");

    assertThat(attempt(root, "volume ls --user bob").err())
        .contains(
            "user 'bob' cannot log in with the password in " + directory.resolve("root.password"))
        .contains("that is the password of user 'root'")
        .doesNotContain("etcdserver");
    assertThat(attempt(bob, "get a").err())
        .contains("user 'bob' has no role that may read the key 'a'");
    assertThat(attempt(bob, "put a 1").err())
        .contains("user 'bob' has no role that may write the key 'a'");
    assertThat(attempt(bob, "webhook ls").err()).contains("needs the role viewer or root");
    assertThat(attempt(bob, "volume ls --timeout 3 --endpoints " + cluster.endpoint()).err())
        .contains("it names localhost, storage.test");
  }

  @Test
  void aLaptopIsSetUpOnlyForTheConfirmedCaAndItsViewerSeesStatusButNoContent() throws Exception {
    for (String command :
        List.of(
            "user add eve:pass",
            "user grant-role eve viewer",
            "volume create db",
            "volume snapshot create db monday",
            "bucket create photos")) {
      run(root, command);
    }
    Path laptop = directory.resolve("laptop");
    Path own = laptop.resolve("trivet.properties");
    String login =
        "login https://%s/ui/ --user eve --client-dir %s --password-file %s"
            .formatted(endpoint, laptop, Files.writeString(directory.resolve("typed"), "pass\n"));
    String fingerprint =
        Pem.fingerprint(Pem.certificate(Files.readString(certificates.authority())));

    assertThat(attempt(root, login).err()).contains(fingerprint, "--fingerprint");
    assertThat(attempt(root, login + " --fingerprint 00" + fingerprint).err())
        .contains("no password was sent");
    assertThat(laptop).doesNotExist();
    run(root, login + " --fingerprint " + fingerprint);
    run(root, login + " --cacert " + certificates.authority());

    for (String file : List.of("trivet.properties", "password")) {
      assertThat(Files.getPosixFilePermissions(laptop.resolve(file)))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
    for (String command :
        List.of(
            "cluster status",
            "volume inspect db",
            "bucket inspect photos",
            "scrub status",
            "webhook ls")) {
      run(own, command + " --timeout 60");
    }
    assertThat(run(own, "df --timeout 60")).contains("db", "photos", "(keys, metadata)");
    for (String command :
        List.of("volume files ls db", "blob ls photos", "volume rm db", "get a", "scrub start")) {
      assertThat(attempt(own, command + " --timeout 60").code()).as(command).isEqualTo(6);
    }
    Files.writeString(own, "endpoints = " + endpoint + "\n");
    assertThat(attempt(root, login + " --fingerprint " + fingerprint).err())
        .contains("did not write it");
  }

  @Test
  void theShellCompletesNamesAndNeverExpandsOne() throws Exception {
    StringWriter out = new StringWriter();
    assertThat(
            Cli.commandLine()
                .addSubcommand(new SwarmCommand())
                .setOut(new PrintWriter(out))
                .execute("completion", "bash"))
        .isZero();
    Path script = Files.writeString(directory.resolve("completion"), out.toString());
    String test =
        """
        . "$0"
        trivet() {
          case "$1 $2 $3" in
            'volume ls -o') printf '%s\\n' shop_db site '$(touch expanded)' ;;
            'volume snapshot ls') echo monday ;;
            'bucket ls -o') echo photos ;;
          esac
        }
        docker() { [[ $1 != stack ]] || echo shop; }
        try() { COMP_LINE=$1 COMP_POINT=${#1}; _complete_trivet_names trivet "$2"; echo "${COMPREPLY[*]}"; }
        try 'trivet volume inspect ' ''
        try 'trivet volume snapshot rm site@m' '@m'
        try 'trivet bucket inspect p' p
        try 'trivet swarm restore s' s
        try 'trivet swarm restore shop --snapshot ' ''
        """;

    Process shell =
        new ProcessBuilder("bash", "-c", test, script.toString())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();

    assertThat(shell.inputReader().lines())
        .containsExactly("shop_db site", "@monday", "photos", "shop", "monday");
    assertThat(directory.resolve("expanded")).doesNotExist();
  }

  private Path settings(String user, String password) throws IOException {
    return Files.writeString(
        directory.resolve(user + ".properties"),
        "endpoints = %s\ncacert = %s\ntimeout = 60\nuser = %s\npassword-file = %s\n"
            .formatted(
                endpoint,
                certificates.authority(),
                user,
                Files.writeString(directory.resolve(user + ".password"), password)));
  }

  private static CommandRun attempt(Path settings, String command) {
    return CommandRun.of(("--config " + settings + " " + command).split(" "));
  }

  @CanIgnoreReturnValue
  private static String run(Path settings, String command) {
    CommandRun run = attempt(settings, command);
    assertThat(run.code()).as("%s: %s", command, run.err()).isZero();
    return run.out();
  }
}
