package dev.trivet.driver.csi.pods;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class DeletedPodsTest {
  @Test
  void onlyPodsThatKubernetesStillCountsMayShareAMount() throws IOException {
    try (FakeApiServer kubernetes = new FakeApiServer()) {
      kubernetes.addPod("running", "labels: {}");
      kubernetes.addPod("stopping", "deletionGracePeriodSeconds: 30");
      kubernetes.addPod("forced", "deletionGracePeriodSeconds: 0");
      DeletedPods deleted = new DeletedPods(kubernetes.api, "n2");

      deleted.requireNone(Set.of("running-uid", "stopping-uid"));

      assertThatThrownBy(() -> deleted.requireNone(Set.of("running-uid", "forced-uid", "gone-uid")))
          .hasMessageContaining("[forced-uid, gone-uid]");
    }
  }
}
