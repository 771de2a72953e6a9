package dev.trivet.driver.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.MountPoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

final class WritersTest {
  private static final ContainerSummary RUNNING = container("running", "running", true);
  private static final ContainerSummary STARTING = container("starting", "created", true);
  private static final ContainerSummary FAILED = container("idle", "created", true);
  private static final ContainerSummary READER = container("reader", "running", false);

  private final List<String> inspected = new ArrayList<>();

  @Test
  void aSecondWriterMustWaitWhetherTheFirstRunsIsPausedOrStarts() {
    assertThat(objection(STARTING, RUNNING)).hasValue("it is wanted by running and starting");
    assertThat(objection(STARTING, container("paused", "paused", true))).isPresent();
    assertThat(objection(STARTING, container("restarted", "exited", true), FAILED)).isPresent();
  }

  @Test
  void oneWriterMayJoinReadersAndReadersOneWriter() {
    assertThat(objection(STARTING, READER)).isEmpty();
    assertThat(objection(container("new", "created", false), RUNNING, READER)).isEmpty();
  }

  @Test
  void formerTasksDoNotKeepAWriterFromItsSecondPath() {
    assertThat(objection(STARTING, FAILED, container("idle", "exited", true))).isEmpty();
    assertThat(inspected).doesNotContain("starting");
  }

  @Test
  void twoNewContainersDoNotCopyTheirImagesAtOnce() {
    assertThat(objection()).isPresent();
  }

  @Test
  void aMountIsForAStoppedContainerOnlyIfThatAloneIsLocked() {
    ContainerSummary copied = container("copied", "exited", true);
    Predicate<ContainerSummary> isIdle = each -> each.id().equals("idle");

    assertThat(Writers.stoppedCaller(List.of(RUNNING, FAILED, copied), isIdle)).hasValue("copied");
    assertThat(Writers.stoppedCaller(List.of(STARTING, RUNNING, copied), isIdle)).isEmpty();
    assertThat(Writers.stoppedCaller(List.of(RUNNING, container("idle", "exited", true)), isIdle))
        .isEmpty();
  }

  @Test
  void onlyAContainerThatDoesNotRunCanHaveLeftItsOtherVolumesMounted() {
    assertThat(Writers.volumesBeside("v", List.of(RUNNING, FAILED))).containsExactly("other");
    assertThat(Writers.volumesBeside("v", List.of(RUNNING))).isEmpty();
  }

  private Optional<String> objection(ContainerSummary... containers) {
    return Writers.objection(
        "v", List.of(containers), each -> inspected.add(each.id()) && each.id().equals("idle"));
  }

  private static ContainerSummary container(String name, String state, boolean isWritable) {
    return new ContainerSummary(
        name,
        List.of("/" + name),
        state,
        Map.of(),
        List.of(
            new MountPoint("volume", "v", "trivet", "", "/data", isWritable),
            new MountPoint("volume", "other", "trivet", "", "/other", true)));
  }
}
