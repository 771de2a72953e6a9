package dev.trivet.driver.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.SmallNode;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.driver.docker.failover.LostServers;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.GetVolumeRequest;
import dev.trivet.proto.api.ListVolumesRequest;
import dev.trivet.proto.api.ListVolumesResponse;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.log.VolumeRecord;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Docker takes any error of Get for "no such volume", and then creates an empty local one. */
@Timeout(120)
@Tag("system")
final class KnownVolumesTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final Map<String, Long> quotas = new ConcurrentHashMap<>();
  private final Set<String> denied = ConcurrentHashMap.newKeySet();

  @TempDir private Path directory;
  private SmallNode node;
  private String endpoint;
  private VolumePlugin plugin;

  @BeforeEach
  void start() throws IOException {
    quotas.put("data", 0L);
    node = SmallNode.with(new VolumeService());
    endpoint = node.endpoint();
    plugin = startPlugin();
  }

  @AfterEach
  void stop() {
    plugin.close();
    node.close();
  }

  @Test
  void aRestartedDriverReportsKnownNamesWhileTheClusterIsDown() throws IOException {
    // Docker never asked for this volume: the driver learns the name by itself.
    await().atMost(PATIENCE).until(() -> saved().contains("data"));

    node.close();
    restartPlugin();

    assertThat(error("Get", "data")).isEmpty();
    assertThat(error("Get", "other")).isNotEmpty();
    assertThat(error("Mount", "data")).isNotEmpty();
    try (EngineConnection engine = new EngineConnection(socket())) {
      assertThat(engine.call("/VolumeDriver.List", "{}").toString()).contains("\"data\"");
    }
  }

  @Test
  void aVolumeOfAnotherUserExistsAndStaysKnown() throws IOException {
    denied.add("theirs");
    await().atMost(PATIENCE).until(() -> error("Get", "theirs").isEmpty());

    quotas.remove("data");
    quotas.put("later", 0L);
    restartPlugin();
    await().atMost(PATIENCE).until(() -> saved().equals(List.of("later", "theirs")));
    node.close();

    assertThat(error("Get", "theirs")).isEmpty();
    assertThat(error("Get", "data")).isNotEmpty();
  }

  @Test
  void aDeletedVolumeIsNotReported() throws IOException {
    await().atMost(PATIENCE).until(() -> error("Get", "data").isEmpty());

    quotas.remove("data");

    await().atMost(PATIENCE).until(() -> error("Get", "data").contains("no such volume"));
  }

  @Test
  void sizeIsAnAliasOfQuota() throws IOException {
    await().atMost(PATIENCE).until(() -> create("{\"size\":\"1GB\"}").isEmpty());

    assertThat(quotas).containsEntry("new", 1L << 30);
    assertThat(create("{\"size\":\"1g\",\"quota\":\"2g\"}")).contains("give only one");
  }

  @Test
  void damagedLinesAreSkippedAndTheNumberOfNamesIsLimited() throws IOException {
    Path file = Files.write(directory.resolve("names"), new byte[] {'a', '\n', -1, 0, '\n', 'b'});

    try (KnownVolumes known = KnownVolumes.load(file)) {
      assertThat(known.names()).containsExactly("a", "b");
      for (int i = 0; i < KnownVolumes.MAX_NAMES; i++) {
        known.add("v" + i);
      }
    }

    try (KnownVolumes known = KnownVolumes.load(file)) {
      assertThat(known.names()).hasSize(KnownVolumes.MAX_NAMES).contains("a", "b");
    }
  }

  private VolumePlugin startPlugin() throws IOException {
    return VolumePlugin.start(
        new DriverPaths(socket(), directory.resolve("mounts")),
        TrivetClient.connect(List.of(endpoint)),
        false,
        Duration.ZERO,
        LostServers.DEFAULT_LIMIT);
  }

  private void restartPlugin() throws IOException {
    plugin.close();
    plugin = startPlugin();
  }

  private Path socket() {
    return directory.resolve("trivet.sock");
  }

  private List<String> saved() throws IOException {
    Path file = directory.resolve("mounts/.known-volumes");
    return Files.exists(file) ? Files.readAllLines(file) : List.of();
  }

  private String create(String options) throws IOException {
    try (EngineConnection engine = new EngineConnection(socket())) {
      return engine.error("/VolumeDriver.Create", "{\"Name\":\"new\",\"Opts\":" + options + "}");
    }
  }

  private String error(String call, String name) throws IOException {
    try (EngineConnection engine = new EngineConnection(socket())) {
      return engine.error("/VolumeDriver." + call, "{\"Name\":\"" + name + "\",\"ID\":\"i\"}");
    }
  }

  private final class VolumeService extends VolumesGrpc.VolumesImplBase {
    @Override
    public void createVolume(CreateVolumeRequest request, StreamObserver<VolumeResponse> response) {
      quotas.putIfAbsent(request.getName(), request.getQuotaBytes());
      getVolume(GetVolumeRequest.newBuilder().setName(request.getName()).build(), response);
    }

    @Override
    public void getVolume(GetVolumeRequest request, StreamObserver<VolumeResponse> response) {
      String name = request.getName();
      if (quotas.containsKey(name)) {
        response.onNext(VolumeResponse.newBuilder().setVolume(volume(name)).build());
        response.onCompleted();
        return;
      }
      ErrorCode code =
          denied.contains(name) ? ErrorCode.PERMISSION_DENIED : ErrorCode.VOLUME_NOT_FOUND;
      Metadata trailers = new Metadata();
      trailers.put(StatusMapper.ERROR, code.name());
      response.onError(Status.UNKNOWN.withDescription(code.text()).asRuntimeException(trailers));
    }

    @Override
    public void listVolumes(
        ListVolumesRequest request, StreamObserver<ListVolumesResponse> response) {
      response.onNext(
          ListVolumesResponse.newBuilder()
              .addAllVolumes(quotas.keySet().stream().map(this::volume).toList())
              .build());
      response.onCompleted();
    }

    private VolumeRecord volume(String name) {
      return VolumeRecord.newBuilder()
          .setName(name)
          .setQuotaBytes(quotas.getOrDefault(name, 0L))
          .build();
    }
  }
}
