package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

final class FetchStatusTest {
  @Test
  void aWaitOutlastsItsTimeoutOnlyWhileTheNodeFetches() {
    Deque<Integer> reports = new ArrayDeque<>(List.of(900, 500, 200, 200, 0));
    FetchStatus fetches = new FetchStatus(List.of(2));
    Supplier<List<String>> obstacles =
        () -> {
          MemberStatus.Builder member =
              MemberStatus.newBuilder()
                  .setName("n2")
                  .setIsReachable(true)
                  .setMissingExtents(reports.remove());
          fetches.observe(ClusterStatusResponse.newBuilder().addMembers(member).build());
          return List.of("it lacks " + member.getMissingExtents());
        };

    assertThatThrownBy(() ->
            new Steps(_ -> {}, Duration.ZERO, false)
                .await("n2 has joined", obstacles, fetches::takeProgress))
        .hasMessageEndingWith("it lacks 200");
    assertThat(reports).containsExactly(0);
  }
}
