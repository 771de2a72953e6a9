package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.proto.definitions.RecoveryFile;
import dev.trivet.proto.definitions.StoredCommand;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SwarmSchedulesTest {
  private final SwarmSchedules two =
      SwarmSchedules.NONE
          .with("default", command("s3://a/b", "first"))
          .with("nas", command("sftp://me@nas/x", "it's \"second\"\n"));

  @Test
  void aRecoveryFileHasEverySchedule() {
    StoredCommand service = two.forService();
    RecoveryFile.Builder file =
        RecoveryFile.newBuilder()
            .addAllBackupCommand(service.getArgumentsList())
            .putAllBackupFiles(service.getFilesMap());

    assertThat(SwarmSchedules.of(file)).isEqualTo(two);
    assertThat(service.getArgumentsList()).noneMatch(word -> word.contains("second"));
    assertThat(two.without("nas").forService()).isEqualTo(command("s3://a/b", "first"));
  }

  @Test
  void twoSchedulesNeverShareARepositoryAndTheFirstHasNoName() {
    two.requireRoom("nas", List.of("--repo=sftp://me@nas/x"));
    two.requireRoom("third", List.of("--repo=s3://a/b", "--repo-endpoint=https://other"));

    assertThatThrownBy(() -> two.requireRoom("nas", List.of("--repo=s3://a/b/")))
        .hasMessageContaining("'default' has this repository");
    assertThatThrownBy(() -> SwarmSchedules.NONE.requireRoom("nas", List.of()))
        .hasMessageContaining("without it");
    assertThatThrownBy(() -> two.require("nsa")).hasMessageContaining("only default, nas");
  }

  @Test
  void theStacksAreReadIfAnyRepositoryIsEncrypted() {
    SwarmSchedules plain = SwarmSchedules.NONE.with("default", StoredCommand.getDefaultInstance());
    SwarmSchedules mixed = plain.with("nas", command("s3://a/b", "key"));

    assertThat(plain.withStacks(true).forService().getArgumentsList()).isEmpty();
    assertThat(plain.omitsStacks()).isFalse();
    assertThat(mixed.withStacks(true).forService().getArgumentsList())
        .containsExactly(RepositoryServices.READS_STACKS);
    assertThat(mixed.withStacks(true).withStacks(false).omitsStacks()).isTrue();
  }

  @Test
  void aNameThatWouldLeaveTheClientDirectoryIsRejected() {
    for (String schedules : List.of("\"../x\": {}", "\"x\": {\"files\": {\"../y\": \"\"}}")) {
      assertThatThrownBy(() -> SwarmSchedules.parseFurther("{\"schedules\": {" + schedules + "}}"))
          .hasMessageContaining("invalid name");
    }
  }

  private static StoredCommand command(String repository, String key) {
    return StoredCommand.newBuilder()
        .addArguments("--repo=" + repository)
        .putFiles(SwarmSchedules.KEY_OPTION, key)
        .build();
  }
}
