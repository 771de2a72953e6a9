package dev.trivet.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.cli.backup.BackupChoice.Fit;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Errors;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.BackupListing;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ChoiceRulesTest {
  private static final Fit DAMAGED =
      new Fit.Damaged(ErrorCode.REPOSITORY_DAMAGED.exception("bad index"));
  private static final Fit LACKS = new Fit.LacksPath(ErrorCode.NO_ENTRY.exception("no /a"));
  private static final Fit EMPTY = new Fit.EmptyDirectories();

  private final List<String> asked = new ArrayList<>();

  @Test
  void theNewestBackupWithFilesIsChosenAndNoOlderOneIsRead() {
    BackupChoice.Choice choice =
        choose(List.of(Fit.ALL, Fit.ALL, DAMAGED, EMPTY, LACKS, Fit.NOTHING));

    assertThat(choice.backup().getId()).isEqualTo("1");
    assertThat(choice.notes())
        .containsExactly("later backups do not have volume v; using 4", "no /a; using 1");
    assertThat(asked).containsExactly("5", "4", "3", "2", "1");
  }

  @Test
  void aDamagedBackupThatMayBeTheRightOneIsNotPassedOver() {
    assertThatThrownBy(() -> choose(List.of(Fit.ALL, DAMAGED))).hasMessage("bad index");
  }

  @Test
  void theSearchIsBoundedAndSaysSo() {
    assertThatThrownBy(
            () -> choose(Collections.nCopies(2 * BackupChoice.MAX_SEARCHED, Fit.NOTHING)))
        .isInstanceOfSatisfying(
            CommandFailure.class,
            failure -> assertThat(Errors.nextStepOf(failure)).contains("name an older one"));
    assertThat(asked).hasSize(BackupChoice.MAX_SEARCHED);
  }

  /** The oldest first. */
  private BackupChoice.Choice choose(List<Fit> fits) {
    BackupListing.Builder listing = BackupListing.newBuilder();
    for (int i = 0; i < fits.size(); i++) {
      listing
          .addBackupsBuilder()
          .setId(Integer.toString(i))
          .setClusterId("own")
          .setLogIndex(i + 1)
          .setTakenMillis(i + 1);
    }
    return BackupChoice.choose(
        listing.build(),
        "own",
        0,
        null,
        new BackupChoice.Wish(
            "volume v",
            ErrorCode.VOLUME_NOT_FOUND,
            backup -> {
              asked.add(backup.getId());
              return fits.get(Integer.parseInt(backup.getId()));
            }));
  }
}
