package dev.trivet.driver.csi.pods;

import static dev.trivet.driver.csi.pods.FakeApiServer.ownedBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.driver.csi.kubernetes.ApiException;
import dev.trivet.driver.csi.kubernetes.ApiObject;
import java.io.IOException;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class DeadMountRepairTest {
  @AutoClose private final FakeApiServer kubernetes = new FakeApiServer();
  private final DeadMountRepair repair =
      new DeadMountRepair(kubernetes.api, "n2", () -> Set.of("db-uid", "bare-uid", "gone-uid"));

  DeadMountRepairTest() throws IOException {
    kubernetes.addPod("db", ownedBy("StatefulSet"));
    kubernetes.addPod("bare", "labels: {}");
    kubernetes.addPod("healthy", ownedBy("StatefulSet"));
  }

  @Test
  void aPodIsDeletedOnceAndOneWithoutAControllerOnlyGetsAnEvent() {
    repair.reconcile();
    repair.reconcile();

    assertThat(kubernetes.changes).containsExactly("PATCH status", "DELETE db");
    assertThat(kubernetes.bodies)
        .containsEntry("DELETE db", ApiObject.parse("{preconditions: {uid: db-uid}}"));
    assertThat(kubernetes.events).containsExactly("db", "bare");
  }

  @Test
  void aFailedDeletionIsRetried() {
    kubernetes.rejected.add("DELETE db");
    assertThatThrownBy(repair::reconcile).isInstanceOf(ApiException.class);

    kubernetes.rejected.clear();
    repair.reconcile();

    assertThat(kubernetes.changes).containsExactly("PATCH status", "PATCH status", "DELETE db");
    assertThat(kubernetes.events).containsExactly("bare", "db");
  }
}
