package dev.trivet.cli.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class AtomicDownloadIT {
  private static final byte[] BYTES = "whole".getBytes(StandardCharsets.UTF_8);

  /** Not there. */
  private static final int OWNER = 54_320;

  private static final int GROUP = 54_321;

  @TempDir private Path folder;

  @Test
  void aPipeIsWrittenToAndNotReplaced() throws Exception {
    Path pipe = folder.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).inheritIO().start().waitFor())
        .isZero();
    CompletableFuture<byte[]> read =
        CompletableFuture.supplyAsync(() -> {
          try (InputStream in = Files.newInputStream(pipe)) {
            return in.readAllBytes();
          } catch (IOException e) {
            throw new IllegalStateException(e);
          }
        });

    write(pipe);

    assertThat(Files.isRegularFile(pipe)).isFalse();
    assertThat(read.get()).isEqualTo(BYTES);
  }

  @Test
  void aNewFileHasThePermissionsThatAnyNewFileHas() throws IOException {
    Path other = Files.createFile(folder.resolve("other"));

    write(folder.resolve("new"));

    assertThat(Files.getPosixFilePermissions(folder.resolve("new")))
        .isEqualTo(Files.getPosixFilePermissions(other));
  }

  @Test
  void onlyItsOwnerReadsAPrivateFileWhateverItReplaces() throws IOException {
    Path old = Files.writeString(folder.resolve("old"), "old");
    Files.setPosixFilePermissions(old, PosixFilePermissions.fromString("rw-r--r--"));

    for (Path file : List.of(old, folder.resolve("new"))) {
      var _ = AtomicDownload.intoPrivate(file, _ -> "");

      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
          .isEqualTo("rw-------");
    }
  }

  @Test
  void whatIsReplacedKeepsItsPermissionsAndTheLinkToIt() throws IOException {
    Path old = Files.writeString(folder.resolve("old"), "old");
    Files.setPosixFilePermissions(old, PosixFilePermissions.fromString("rwxr-x--x"));
    Path link = Files.createSymbolicLink(folder.resolve("link"), old);

    write(link);

    assertThat(Files.isSymbolicLink(link)).isTrue();
    assertThat(old).hasBinaryContent(BYTES);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(old)))
        .isEqualTo("rwxr-x--x");
  }

  @Test
  void whileItArrivesAFileIsAsPrivateAsTheOneBefore() throws IOException {
    Path old = Files.writeString(folder.resolve("old"), "old");
    Files.setPosixFilePermissions(old, PosixFilePermissions.fromString("rw-------"));

    List<String> seen = AtomicDownload.into(old, _ -> permissionsOfAll());

    assertThat(seen).containsExactly("rw-------", "rw-------");
  }

  @Test
  void aFileThatNobodyMayWriteIsReplacedByOneThatIsWrittenFirst() throws IOException {
    Path old = Files.writeString(folder.resolve("old"), "old");
    Files.setPosixFilePermissions(old, PosixFilePermissions.fromString("r--------"));

    List<String> seen = AtomicDownload.into(old, _ -> permissionsOfAll());

    assertThat(seen).containsExactlyInAnyOrder("r--------", "rw-------");
    assertThat(permissionsOfAll()).containsExactly("r--------");
  }

  @Test
  void whatIsReplacedStaysWithItsOwnerAndGroup() throws IOException {
    Assumptions.assumeTrue(
        Files.getAttribute(Path.of("/proc/self"), "unix:uid").equals(0),
        "only root can give a file to anybody");
    Path old = Files.writeString(folder.resolve("old"), "old");
    Files.setAttribute(old, "unix:uid", OWNER);
    Files.setAttribute(old, "unix:gid", GROUP);
    Files.setPosixFilePermissions(old, PosixFilePermissions.fromString("rw-r-----"));

    write(old);

    assertThat(Files.getAttribute(old, "unix:uid")).isEqualTo(OWNER);
    assertThat(Files.getAttribute(old, "unix:gid")).isEqualTo(GROUP);
    assertThat(permissionsOfAll()).containsExactly("rw-r-----");
  }

  @Test
  void aLinkToNothingGetsItsFile() throws IOException {
    Path link = Files.createSymbolicLink(folder.resolve("link"), Path.of("new"));

    write(link);

    assertThat(Files.isSymbolicLink(link)).isTrue();
    assertThat(folder.resolve("new")).hasBinaryContent(BYTES);
  }

  @Test
  void whatBreaksOffLeavesTheOldFileAlone() throws IOException {
    Path old = Files.writeString(folder.resolve("old"), "old");

    assertThatThrownBy(() ->
            AtomicDownload.into(
                old,
                out -> {
                  out.write(BYTES);
                  throw new IOException("broke off");
                }))
        .hasMessage("broke off");

    assertThat(old).hasContent("old");
    try (var files = Files.list(folder)) {
      assertThat(files).containsExactly(old);
    }
  }

  private List<String> permissionsOfAll() throws IOException {
    try (var files = Files.list(folder)) {
      List<String> permissions = new ArrayList<>();
      for (Path file : files.toList()) {
        permissions.add(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
      }
      return permissions;
    }
  }

  private static void write(Path target) throws IOException {
    String known =
        AtomicDownload.into(
            target,
            out -> {
              out.write(BYTES);
              return "known";
            });

    assertThat(known).isEqualTo("known");
  }
}
