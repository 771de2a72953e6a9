package dev.trivet.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.base.Splitter;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.trivet.errors.TrivetException;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.CommandRun;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * A directory and a node, for tests that run the commands that copy beside GNU's tools, as root.
 */
final class CopyLab implements AutoCloseable {
  /** A command's prefix that runs it as a user who is not root. */
  static final String AS_USER = "setpriv --reuid 1000 --regid 1000 --clear-groups";

  final Path directory;
  final TreeNode node;
  private boolean hasExfat;

  CopyLab(Path directory) throws IOException {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    Stream.of(ForeignProgram.STRACE, ForeignProgram.SETFACL, ForeignProgram.SETPRIV)
        .forEach(ForeignProgram::require);
    this.directory = directory;
    Path libraries =
        Path.of(System.getProperty("trivet.libraries", "../deploy/target/trivet/lib")).toRealPath();

    // Another user may be unable to read the checkout.
    var _ =
        shell(
            """
            chmod 755 .
            copy() { cp -rlLT "$1" "$2" 2>/dev/null || cp -rpfLT "$1" "$2"; }
            copy '%1$s' lib
            copy '%2$s' jvm
            [ ! -e '%3$s' ] || copy '%3$s' commands.jsa
            """
                .formatted(
                    libraries,
                    Path.of("../deploy/jvm").toRealPath(),
                    libraries.resolveSibling("commands.jsa")));
    this.node = new TreeNode(directory.resolve("node"));
  }

  /**
   * Runs a command in this process. Spaces separate its words, and "./" at the start of one is the
   * directory.
   */
  CommandRun attempt(String command) {
    return CommandRun.of(words(command).toArray(String[]::new));
  }

  @CanIgnoreReturnValue
  CommandRun run(String command) {
    CommandRun ran = attempt(command);
    assertThat(ran.code()).as("%s: %s", command, ran.err()).isZero();
    return ran;
  }

  private List<String> words(String command) {
    return Stream.of((command + " --timeout 60 --endpoints " + node.endpoint).split(" +"))
        .map(word -> word.startsWith("./") ? directory + word.substring(1) : word)
        .toList();
  }

  /** Starts a command as a process, behind a prefix such as {@link #AS_USER}. */
  Process start(String prefix, String command) throws IOException {
    List<String> all = new ArrayList<>(Splitter.on(' ').omitEmptyStrings().splitToList(prefix));
    all.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    all.addAll(
        List.of(
            "@jvm/common.args",
            "@jvm/cli.args",
            "@jvm/archived.args",
            "-XX:SharedArchiveFile=commands.jsa",
            "-XX:-UsePerfData",
            "-cp",
            "lib/*",
            "dev.trivet.launch.Main"));
    all.addAll(words(command));
    ProcessBuilder builder = new ProcessBuilder(all).directory(directory.toFile());
    builder.environment().put("TRIVET_CONFIG", "/dev/null");
    return builder
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve("output").toFile())
        .start();
  }

  /** Runs such a process to its end. All that it prints counts as its errors. */
  CommandRun spawn(String prefix, String command) throws IOException {
    int code = start(prefix, command).onExit().join().exitValue();
    return new CommandRun(code, "", Files.readString(directory.resolve("output"), ISO_8859_1));
  }

  /**
   * A prefix that sends a signal when a thread makes one of some system calls for the given time.
   */
  static String signalAt(String signal, String calls, int count) {
    return "strace -f -qq -o /dev/null -e trace=%2$s -e inject=%2$s:signal=%1$s:when=%3$d"
        .formatted(signal, calls, count);
  }

  /** The output of a script that must succeed. */
  @CanIgnoreReturnValue
  String shell(String script) throws IOException {
    Process process =
        new ProcessBuilder("bash", "-eo", "pipefail")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    try (OutputStream in = process.getOutputStream()) {
      in.write(("{\nexport LC_ALL=C TZ=UTC; umask 022\n" + script + "\n}\n").getBytes(UTF_8));
    }
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.onExit().join().exitValue()).as("%s%n%s", script, output).isZero();
    return output.strip();
  }

  /**
   * Imports the directory NAME as the volume NAME, with a snapshot "saved" and a backup in
   * NAME.repo.
   */
  void save(String name) throws IOException {
    shell(
        "tar --format=posix --sort=name --numeric-owner --acls -cf %1$s.tar -C %1$s ."
            .formatted(name));
    run("volume import %1$s ./%1$s.tar".formatted(name));
    run("volume snapshot create %s saved".formatted(name));
    run("backup create --no-encryption --repo ./%s.repo".formatted(name));
  }

  /** Extracts a volume into a new directory. */
  void extract(String volume, String target) throws IOException {
    run("volume export --force %s ./export.tar".formatted(volume));
    shell(
        "rm -rf %1$s; mkdir %1$s; tar --numeric-owner --acls --delay-directory-restore --warning=no-timestamp -xpf export.tar -C %1$s"
            .formatted(target));
  }

  /** A line for each entry of a directory with its attributes, and for each content and ACL. */
  List<String> describe(String tree, boolean hasLinkCounts) throws IOException {
    return shell(
            """
            cd %s
            { find . -printf '%%p %%y %%m %%U:%%G %%T+ %%l %s\\n'
              find . -type f -exec md5sum {} +
              getfacl -RPsnp . | awk -v RS= '{ gsub("\\n", " "); print }'
            } | sort
            """
                .formatted(tree, hasLinkCounts ? "%n" : ""))
        .lines()
        .toList();
  }

  /** Mounts a disk that ignores case and has no links at "usb", unless that is done. */
  void mountExfat() throws IOException {
    Stream.of(ForeignProgram.MKFS_EXFAT, ForeignProgram.MOUNT_EXFAT)
        .forEach(ForeignProgram::require);
    if (!hasExfat) {
      shell(
          "mkdir usb; truncate -s 64M usb.image; mkfs.exfat usb.image; mount -t exfat-fuse -o loop usb.image usb");
      hasExfat = true;
    }
  }

  /** Destroys all volumes, which keeps later backups small. */
  void removeVolumes() {
    Awaitility.await()
        .ignoreException(TrivetException.class)
        .pollDelay(Duration.ZERO)
        .until(() -> {
          node.client
              .volumes()
              .list()
              .forEach(volume -> node.client.volumes().delete(volume.getName(), true));
          return true;
        });
  }

  @Override
  public void close() throws IOException {
    try (node) {
      if (hasExfat) {
        shell("umount usb");
      }
    }
  }
}
