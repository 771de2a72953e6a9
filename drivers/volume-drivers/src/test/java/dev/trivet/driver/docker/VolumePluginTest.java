package dev.trivet.driver.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Struct;
import dev.trivet.client.TrivetClient;
import dev.trivet.driver.docker.failover.LostServers;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.driver.docker.keeper.KeeperClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.Durability;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The plugin on a real socket, with a cluster that accepts connections but never responds. */
@Timeout(120)
@Tag("slow")
final class VolumePluginTest {
  private static final String VOLUME = "{\"Name\":\"v1\",\"ID\":\"i1\",\"Opts\":null}";

  @TempDir private Path folder;
  private Path socket;
  private ServerSocket silentNode;
  private VolumePlugin plugin;
  private EngineConnection engine;

  @BeforeEach
  void start() throws IOException {
    socket = folder.resolve("plugins/trivet.sock");
    silentNode = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    plugin = startPlugin();
    engine = new EngineConnection(socket);
  }

  @AfterEach
  void stop() throws IOException {
    engine.close();
    plugin.close();
    silentNode.close();
  }

  private VolumePlugin startPlugin() throws IOException {
    return VolumePlugin.start(
        new DriverPaths(socket, folder.resolve("mounts")),
        connect(),
        false,
        Duration.ZERO,
        LostServers.DEFAULT_LIMIT);
  }

  private TrivetClient connect() {
    return TrivetClient.connect(List.of("127.0.0.1:" + silentNode.getLocalPort()));
  }

  @Test
  void eachStartClosesTheMountsDirectoryToOtherAccounts() throws IOException {
    Path mounts = folder.resolve("mounts");
    plugin.close();
    Files.setPosixFilePermissions(mounts, PosixFilePermissions.fromString("rwxr-xr-x"));

    plugin = startPlugin();

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(mounts)))
        .isEqualTo("rwx------");
  }

  @Test
  void dockerFindsAVolumeDriverOfGlobalScope() throws IOException {
    Struct activated = engine.call("/Plugin.Activate", "");
    Struct capabilities = engine.call("/VolumeDriver.Capabilities", "{}");

    assertThat(activated.getFieldsOrThrow("Implements").getListValue().getValues(0))
        .hasFieldOrPropertyWithValue("stringValue", "VolumeDriver");
    assertThat(
            capabilities
                .getFieldsOrThrow("Capabilities")
                .getStructValue()
                .getFieldsOrThrow("Scope")
                .getStringValue())
        .isEqualTo("global");
  }

  @ParameterizedTest
  @ValueSource(strings = {"Create", "Remove", "Get", "List", "Mount"})
  void aCallGetsAResponseWhileTheClusterIsUnresponsive(String call) throws IOException {
    String error = engine.error("/VolumeDriver." + call, VOLUME);

    assertThat(error).contains("not finished after 1800 ms").contains("so retry");
  }

  @Test
  void anUnmountOfAnIdThatWasNeverSeenIsDone() throws IOException {
    assertThat(engine.error("/VolumeDriver.Unmount", VOLUME)).isEmpty();
  }

  @Test
  void aVolumeThatIsNotMountedHereHasNoPath() throws IOException {
    Struct path = engine.call("/VolumeDriver.Path", VOLUME);

    assertThat(path.getFieldsOrThrow("Err").getStringValue()).isEmpty();
    assertThat(path.getFieldsOrThrow("Mountpoint").getStringValue()).isEmpty();
  }

  @Test
  void anUnknownOptionIsRejectedByName() throws IOException {
    String error =
        engine.error("/VolumeDriver.Create", "{\"Name\":\"v1\",\"Opts\":{\"color\":\"1g\"}}");

    assertThat(error).contains("'color'").contains("quota");
  }

  @Test
  void theDurabilityOptionReachesTheRequestAndAnUnknownValueIsRejected() throws IOException {

    DriverOptions options = DriverOptions.of(Map.of("durability", "close"));
    String error =
        engine.error("/VolumeDriver.Create", "{\"Name\":\"v1\",\"Opts\":{\"durability\":\"x\"}}");

    assertThat(options.toRequest("v1").getDurability()).isEqualTo(Durability.DURABILITY_CLOSE);
    assertThat(error).contains("'x'").contains("fsync or close");
  }

  @Test
  void anEmptySourceOrAMalformedScheduleIsRejected() throws IOException {
    String create = "/VolumeDriver.Create";

    assertThat(engine.error(create, "{\"Name\":\"v1\",\"Opts\":{\"from\":\" \"}}"))
        .contains("from is empty");
    assertThat(engine.error(create, "{\"Name\":\"v1\",\"Opts\":{\"snapshots\":\"7\"}}"))
        .contains("hourly=24");
  }

  @Test
  void theSharedOptionReachesTheRequest() {

    DriverOptions options = DriverOptions.of(Map.of("shared", " True"));

    assertThat(options.toRequest("v1").getShared()).isTrue();
    assertThat(DriverOptions.of(Map.of()).toRequest("v1").getShared()).isFalse();
  }

  @Test
  void anInvalidQuotaIsRejectedWithTheAllowedForms() throws IOException {
    String error =
        engine.error("/VolumeDriver.Create", "{\"Name\":\"v1\",\"Opts\":{\"quota\":\"1x\"}}");

    assertThat(error).contains("'1x'").contains("k, m, g, t, p");
  }

  @ParameterizedTest
  @ValueSource(strings = {"../up", "a/b", ".", ""})
  void aNameThatLeavesItsDirectoryIsRejected(String name) throws IOException {
    String error = engine.error("/VolumeDriver.Mount", "{\"Name\":\"" + name + "\",\"ID\":\"i\"}");

    assertThat(error).contains("volume name '" + name + "'");
  }

  @Test
  void invalidJsonIsRejectedAndTheConnectionStaysOpen() throws IOException {
    String error = engine.error("/VolumeDriver.Get", "{nonsense");

    assertThat(error).contains("not a JSON object");
    assertThat(engine.error("/Plugin.Activate", "")).isEmpty();
  }

  @Test
  void aCallThatTheProtocolDoesNotKnowIs404() throws IOException {
    assertThat(engine.status("/VolumeDriver.Shrink", "{}")).isEqualTo("HTTP/1.1 404 Not Found");
  }

  @Test
  void aSecondPluginLeavesTheServedSocketAlone() throws IOException {
    assertThatThrownBy(this::startPlugin)
        .isInstanceOf(TrivetException.class)
        .hasMessageContaining(socket.toString())
        .extracting(error -> ((TrivetException) error).code())
        .isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(engine.error("/Plugin.Activate", "")).isEmpty();
  }

  @Test
  void aStoppingPluginServesUntilTheVolumesInUseAreUnmounted() throws Exception {
    Path path = folder.resolve("plugins/busy.sock");
    TrivetClient client = connect();
    LiveMounts mounts = new LiveMounts((_, _) -> new NoMount(), folder, Duration.ofMinutes(1));
    DriverPaths paths = new DriverPaths(path, folder);
    VolumePlugin busy =
        new VolumePlugin(
            client,
            paths,
            new DriverCore(
                KeeperClient.start(paths),
                mounts,
                (_, _) -> {
                  throw new AssertionError();
                }),
            Duration.ZERO,
            LostServers.DEFAULT_LIMIT);
    try (EngineConnection caller = new EngineConnection(path)) {
      var _ = mounts.mount("v1", "i1", new CallDeadline(Duration.ofMinutes(1)));

      CompletableFuture<Void> closing = CompletableFuture.runAsync(busy::close);
      await().until(() -> isMountRefused(caller));
      assertThat(closing).isNotDone();
      assertThat(caller.error("/VolumeDriver.Unmount", VOLUME)).isEmpty();

      closing.get();
      assertThat(path).doesNotExist();
    }
  }

  private static boolean isMountRefused(EngineConnection caller) throws IOException {
    String other = "{\"Name\":\"v2\",\"ID\":\"i2\"}";
    String error = caller.error("/VolumeDriver.Mount", other);
    assertThat(caller.error("/VolumeDriver.Unmount", other)).isEmpty();
    return error.contains("accepts no new mounts");
  }

  private record NoMount() implements OpenMount {
    @Override
    public boolean isAlive() {
      return true;
    }

    @Override
    public void close() {}
  }

  @Test
  void aSocketThatWasLeftBehindIsTakenOver() throws IOException {
    engine.close();
    plugin.close();
    try (ServerSocketChannel left = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      left.bind(UnixDomainSocketAddress.of(socket));
    }
    assertThat(Files.exists(socket)).isTrue();

    plugin = startPlugin();
    engine = new EngineConnection(socket);

    assertThat(engine.error("/Plugin.Activate", "")).isEmpty();
  }
}
