package dev.trivet.launch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.node.bootstrap.IdentityFile;
import dev.trivet.node.bootstrap.InitialMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

final class RecoverCommandTest {
  @TempDir Path data = Path.of("");

  @Test
  void aRejoinKeepsTheExtentsAndDeletesNothing() throws IOException {
    IdentityFile file = new IdentityFile(data);
    InitialMember node =
        new InitialMember(
            "n4", new InitialMember.Addresses("127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"));
    String former = file.open(node, new Random(1)).self().incarnation();
    Path extents = Files.createDirectories(data.resolve("extents/ab"));
    Path store = Files.createDirectory(data.resolve("store"));

    assertThat(rejoin("--dry-run")).isZero();
    assertThat(store).exists();
    assertThat(rejoin("--yes")).isZero();

    assertThat(extents).exists();
    assertThat(store).doesNotExist();
    assertThat(data.resolve("former-" + former).resolve("store")).exists();
    assertThat(file.open(node, new Random(1)).self().incarnation()).isNotEqualTo(former);
  }

  private int rejoin(String option) {
    return new CommandLine(new RecoverCommand())
        .execute("--data-dir", data.toString(), "--rejoin", option);
  }
}
