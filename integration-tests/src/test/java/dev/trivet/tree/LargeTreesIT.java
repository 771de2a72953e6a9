package dev.trivet.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.trivet.archive.Compression;
import dev.trivet.archive.TarWriter;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.TestDistribution;
import dev.trivet.posix.Modes;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands on large trees, as processes: their syncs, a power cut, and their memory. */
@Tag("long")
@Timeout(1800)
final class LargeTreesIT {
  private static final String DISK =
      Path.of("../chaos-tests/faults/disk").toAbsolutePath().toString();

  @TempDir static Path directory;
  private static TreeNode node;

  @BeforeAll
  static void start() throws IOException {
    node = new TreeNode(directory.resolve("node"));
    TestDistribution.install(directory);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void aLocalCopyOfTenThousandFilesTakesAtMost200SyncsAndSurvivesAPowerCut() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    Stream.of(ForeignProgram.STRACE, ForeignProgram.XFS_IO).forEach(ForeignProgram::require);
    node.fill("many", new TreeWalk(ModelFile.uniform(500)));
    var _ = node.run("backup create --no-encryption --repo " + directory.resolve("repo"));
    var _ =
        shell(
            """
            mkdir expected && ./trivet volume export many - | tar -xC expected
            ./trivet blob cp -r --create-bucket expected trivet:many/ >/dev/null
            """);

    var _ = shell(DISK + " make disk");
    try {
      for (String command :
          List.of(
              "volume files cp -r many:/ disk/new/copy",
              "backup restore --repo repo --volume many --to disk/new/copy",
              "blob sync trivet:many/ disk/new/copy")) {
        String syncs =
            shell(
                """
                strace -f --seccomp-bpf -qq -e signal=none -o calls \\
                  -e trace=fsync,fdatasync,syncfs,sync,sync_file_range ./trivet %2$s >/dev/null
                %1$s cut disk && %1$s back disk
                diff -r expected disk/new/copy >&2
                rm -r disk/new && sync -f disk
                grep -c 'sync[a-z_]*(' calls
                """
                    .formatted(DISK, command));

        System.out.println(command + ": " + syncs.strip() + " syncs");
        assertThat(Integer.parseInt(syncs.strip())).as(command).isBetween(1, 200);
      }
      var _ =
          shell(
              """
              ./trivet volume files cp -r many:/d7 disk/few
              ./trivet blob cp trivet:many/d7/f7 disk/new/one
              %1$s cut disk && %1$s back disk
              diff -r expected/d7 disk/few >&2 && cmp expected/d7/f7 disk/new/one >&2
              """
                  .formatted(DISK));
    } finally {
      var _ = shell(DISK + " remove disk");
    }
  }

  /**
   * Half of the files are in one directory, and the others in directories of twenty. {@code
   * -Dtrivet.files} sets their number.
   */
  @Test
  void aMillionFilesAreCopiedInASmallHeap() throws Exception {
    int count = Integer.getInteger("trivet.files", 1_000_000);
    ModelFile file =
        ModelFile.plain("", Modes.REGULAR | 0644, ByteString.copyFromUtf8("text"), List.of());
    try (OutputStream out =
        new BufferedOutputStream(
            Compression.ofName("in.zst")
                .compress(Files.newOutputStream(directory.resolve("in.zst"))))) {
      TarWriter tar = new TarWriter(out, _ -> {});
      for (int i = 0; i < count; i++) {
        var _ = tar.add(new TreeEntry("./" + (i < count / 2 ? 0 : i / 20) + "/" + i, file, ""));
      }
      tar.finish();
    }

    String counts =
        shell(
            """
            export TRIVET_JVM_OPTIONS=-Xmx64m TIMEFORMAT='%R s, of which CPU %U + %S'
            step() { echo -n "$1: " >&2; time eval "$1"; }
            step './trivet volume import million in.zst >/dev/null'
            step './trivet volume export million - | tar -t | grep -vc /$'
            step './trivet volume files cp -r million:/ million >/dev/null'
            step 'find million -type f -size 4c | wc -l'
            step 'rm -r million'
            step './trivet volume rm --purge million >/dev/null'
            """);
    System.out.println(Files.readString(directory.resolve("errors"), ISO_8859_1));

    assertThat(counts.lines()).containsExactly("" + count, "" + count);
  }

  private static String shell(String script) throws IOException, InterruptedException {
    Path errors = directory.resolve("errors");
    ProcessBuilder builder = new ProcessBuilder("bash", "-eo", "pipefail", "-c", script);
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("TRIVET_ENDPOINTS", node.endpoint);
    builder.environment().put("TRIVET_TIMEOUT", "120");
    Process process = builder.directory(directory.toFile()).redirectError(errors.toFile()).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s%s", script, Files.readString(errors, ISO_8859_1)).isZero();
    return output;
  }
}
