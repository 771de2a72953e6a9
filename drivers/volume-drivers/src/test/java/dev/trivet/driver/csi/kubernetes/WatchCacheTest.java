package dev.trivet.driver.csi.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class WatchCacheTest {
  private static final String THINGS = "/api/v1/things";

  @Test
  void itFollowsChangesAndRecoversThoseThatItMissed() throws IOException {
    try (InMemoryApiServer server = new InMemoryApiServer()) {
      KubernetesApi api = server.api();
      List.of("a", "b", "c").forEach(name -> create(api, name));
      try (WatchCache cache = WatchCache.start(api, THINGS, thing -> !thing.has("done"))) {
        awaitNames(cache, "a", "b", "c");

        create(api, "d");
        api.delete(THINGS + "/a", Map.of());
        api.patch(THINGS + "/b", Map.of("done", true));
        awaitNames(cache, "c", "d");

        server.removeAndCompact(THINGS + "/c");
        awaitNames(cache, "d");

        server.fail(".*");
        await().until(() -> !cache.isSynced());
      }
    }
  }

  private static void create(KubernetesApi api, String name) {
    api.create(THINGS, Map.of("metadata", Map.of("name", name)));
  }

  private static void awaitNames(WatchCache cache, String... names) {
    await()
        .untilAsserted(() -> assertThat(cache.objects()).map(ApiObject::name).containsOnly(names));
    await().until(cache::isSynced);
  }
}
