package dev.trivet.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Leases at a node that has bad moments. */
@Tag("system")
final class KeptLeasesTest {
  private final UnsteadyLeases leases = new UnsteadyLeases();
  private SmallNode node;
  private TrivetClient client;

  @BeforeEach
  void start() throws IOException {
    node = SmallNode.with(leases);
    client = TrivetClient.connect(List.of(node.endpoint()));
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
  }

  @Test
  void allLeasesOutliveAStreamOnWhichNoneIsRenewed() {
    List<Long> granted = Stream.generate(() -> client.leases().grant(6).getID()).limit(20).toList();

    // Their keep-alives start together, so their renewals coincide.
    List<KeptLease> held = granted.stream().map(id -> client.leases().keep(id, 6)).toList();

    await()
        .during(Duration.ofSeconds(8))
        .atMost(Duration.ofSeconds(60))
        .until(() -> held.stream().allMatch(KeptLease::isAlive));
  }

  @Test
  void aLeaseThatMayNotBeRenewedIsLostAlone() {
    // After a failure they are sent again in the order of their numbers.
    leases.reject(1);
    var _ = client.leases().grantAsync(6, 1).join();
    var _ = client.leases().grantAsync(6, 2).join();

    KeptLease refused = client.leases().keep(1, 6);
    KeptLease behind = client.leases().keep(2, 6);

    await().during(Duration.ofSeconds(8)).atMost(Duration.ofSeconds(60)).until(behind::isAlive);
    assertThat(refused.lost().join().code()).isEqualTo(ErrorCode.PERMISSION_DENIED);
  }

  @Test
  void aGrantWhoseResponseIsLostDoesNotEndAsNotApplied() {
    try (TrivetClient hasty =
        TrivetClient.builder(List.of(node.endpoint())).deadline(Duration.ofSeconds(2)).connect()) {
      // Connecting may be slow, and is not under test.
      await()
          .atMost(Duration.ofSeconds(60))
          .ignoreExceptions()
          .until(() -> hasty.leases().grantAsync(60, 1).join() != null);
      leases.loseTheLeader();

      assertThatThrownBy(() -> hasty.leases().grant(60))
          .isInstanceOfSatisfying(
              TrivetException.class,
              error -> assertThat(error.code()).isEqualTo(ErrorCode.OUTCOME_UNKNOWN));
    }
  }

  @Test
  void aLeaseIsClosedThoughTheResponseIsLost() {
    KeptLease lease = client.leases().hold(60);

    lease.close();

    assertThat(leases.revoked()).containsExactly(lease.id(), lease.id());
  }

  @Test
  void closingAnAbandonedLeaseDoesNotEndIt() {
    KeptLease abandoned = client.leases().hold(60);
    KeptLease other = client.leases().hold(60);

    abandoned.abandon();
    abandoned.close();
    other.close();

    assertThat(leases.revoked()).containsOnly(other.id());
  }
}
