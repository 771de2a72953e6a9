package dev.trivet.cli.swarm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.proto.definitions.RecoveryFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RecoveryFilesTest {
  private final List<String> notes = new ArrayList<>();
  private final Path path;

  RecoveryFilesTest(@TempDir Path directory) {
    path = directory.resolve(RecoveryFiles.NAME);
  }

  @Test
  void onlyAFileWithOtherKeysIsKeptBesideItsSuccessor() throws IOException {
    RecoveryFiles.write(path, content("first key"), notes::add);
    RecoveryFiles.write(path, content("first key").addBackupCommand("--every=1h"), notes::add);
    assertThat(notes).isEmpty();

    RecoveryFiles.write(path, content("second key"), notes::add);

    Path former = Path.of(path + ".1");
    assertThat(notes).singleElement().asString().endsWith(former.toString());
    assertThat(RecoveryFiles.read(former).getBackupFilesMap()).containsValue("first key");
    assertThat(RecoveryFiles.read(path).getBackupFilesMap()).containsValue("second key");
    for (Path each : List.of(path, former)) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(each)))
          .isEqualTo("rw-------");
    }
  }

  @Test
  void aKeyIsMadeOnceAndTheSchedulesKeyIsPreferred(@TempDir Path client) throws IOException {
    Path made = RecoveryFiles.keyFileIn(client, "");
    String key = Files.readString(made).strip();

    assertThat(key).hasSize(48);
    assertThat(RecoveryFiles.keyFileIn(client, "")).isEqualTo(made);
    assertThat(RecoveryFiles.keyFileIn(client, key)).isEqualTo(made);
    assertThat(RecoveryFiles.keyFileIn(client, "another key")).hasContent("another key");
    assertThat(made).hasContent(key);

    assertThat(RecoveryFiles.replaceKey(client, "changed")).isEqualTo(made).hasContent("changed");
    assertThat(client.resolve("backup.key.2")).hasContent(key);
  }

  @Test
  void aFileOfFormatOneIsReadAlsoAfterAnEditorHasSavedIt() throws IOException {
    Files.writeString(
        path,
        """
        \uFEFF{"format": 1, "backup_command": ["backup"], "cluster_secret": "/wA=",\r
        "backup_files": {"repo-key-file": "key"}, "ca": "pem", "swarm_secrets": {"a": "AA=="}}\r
        """);

    assertThat(RecoveryFiles.read(path))
        .isEqualTo(
            content("key")
                .setFormat(1)
                .setCa("pem")
                .putSwarmSecrets("a", ByteString.fromHex("00"))
                .build());
  }

  @Test
  void anIncompleteFileIsRejectedWithoutQuotingIt() throws IOException {
    RecoveryFiles.write(path, content("hunter2"), notes::add);
    String whole = Files.readString(path);

    for (String text : List.of("", "{}", "hunter2", whole.substring(0, whole.length() - 9))) {
      Files.writeString(path, text);
      assertThatThrownBy(() -> RecoveryFiles.read(path))
          .hasMessageContaining("is not a complete recovery file")
          .hasMessageNotContaining("hunter2")
          .hasNoCause();
    }
  }

  private static RecoveryFile.Builder content(String key) {
    return RecoveryFile.newBuilder()
        .addBackupCommand("backup")
        .putBackupFiles("repo-key-file", key)
        .setClusterSecret(ByteString.fromHex("ff00"));
  }
}
