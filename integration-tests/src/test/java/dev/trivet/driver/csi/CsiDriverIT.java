package dev.trivet.driver.csi;

import static dev.trivet.driver.csi.CsiClient.MIB;
import static dev.trivet.driver.csi.CsiClient.capability;
import static dev.trivet.driver.csi.CsiClient.size;
import static dev.trivet.driver.csi.CsiClient.volume;
import static io.grpc.Status.Code.ALREADY_EXISTS;
import static io.grpc.Status.Code.FAILED_PRECONDITION;
import static io.grpc.Status.Code.INVALID_ARGUMENT;
import static io.grpc.Status.Code.NOT_FOUND;
import static io.grpc.Status.Code.OUT_OF_RANGE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.client.TrivetClient;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import dev.trivet.local.TestClients;
import dev.trivet.mount.kernel.BindMounts;
import dev.trivet.mount.kernel.Mounts;
import dev.trivet.mount.resume.ResumeFile;
import dev.trivet.proto.api.GetAttributesRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.csi.CreateVolumeRequest;
import dev.trivet.proto.csi.IdentityGrpc;
import dev.trivet.proto.csi.NoFields;
import dev.trivet.proto.csi.PluginInfo;
import dev.trivet.proto.csi.RegistrationGrpc;
import dev.trivet.proto.csi.Snapshot;
import dev.trivet.proto.csi.Volume;
import dev.trivet.proto.csi.VolumeCapability;
import dev.trivet.proto.csi.VolumeCapability.AccessMode.Mode;
import dev.trivet.proto.csi.VolumeUsage;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.VolumeRecord;
import io.grpc.Status;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The CSI services over their sockets, with real mounts: two servers' drivers and one node. */
@Timeout(value = 240, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class CsiDriverIT {
  private static final String NAME = "csi.trivet.dev";
  private static final Mode ONCE = Mode.SINGLE_NODE_MULTI_WRITER;
  private static final Mode ONE_POD = Mode.SINGLE_NODE_SINGLE_WRITER;
  private static final Mode MANY = Mode.MULTI_NODE_MULTI_WRITER;
  private static final NoFields NOTHING = NoFields.getDefaultInstance();
  private static final List<AutoCloseable> OPENED = new ArrayList<>();

  @TempDir static Path directory;
  static LocalCluster cluster;
  static TrivetClient client;
  static CsiDriver driver;
  static CsiClient csi;
  static CsiClient otherServer;

  @BeforeAll
  static void start() throws Exception {
    assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    cluster = opened(LocalCluster.at(directory.resolve("cluster"), 1, List.of()));
    cluster.startAll();
    cluster.awaitReady(Duration.ofMinutes(2));
    client = opened(TestClients.connect(cluster.endpoints()));
    driver = startDriver("a");
    startDriver("b");
    csi = opened(new CsiClient(settings("a").csiSocket()));
    otherServer = opened(new CsiClient(settings("b").csiSocket()));
  }

  @AfterEach
  void unpublishAll() throws IOException {
    for (BindMounts.Entry each : BindMounts.table().values()) {
      if (each.directory().startsWith(directory.resolve("pods"))) {
        csi.unpublish(each.volume(), each.directory());
        otherServer.unpublish(each.volume(), each.directory());
      }
    }
  }

  @AfterAll
  static void stop() throws Exception {
    for (AutoCloseable each : OPENED.reversed()) {
      each.close();
    }
    Mounts.below(directory).forEach(Mounts::detach);
  }

  @Test
  void kubeletFindsTheDriverThroughItsRegistry() {
    try (CsiClient registry = new CsiClient(settings("a").registrationSocket())) {
      PluginInfo info = RegistrationGrpc.newBlockingStub(registry.channel).getInfo(NOTHING);

      assertThat(info.getType()).isEqualTo("CSIPlugin");
      try (CsiClient found = new CsiClient(Path.of(info.getEndpoint()))) {
        assertThat(IdentityGrpc.newBlockingStub(found.channel).getPluginInfo(NOTHING).getName())
            .isEqualTo(info.getName())
            .isEqualTo(NAME);
        assertThat(found.node.nodeGetInfo(NOTHING).getNodeId()).isEqualTo("a");
      }
    }
  }

  @Test
  void parametersSetTheRootDirectoryOfANewVolumeButNotOfAClone() {
    csi.create(volume("owned", ONCE).putParameters("uid", "7").putParameters("mode", "0770"));
    csi.create(copyOf("owned", "owned-copy").putParameters("uid", "8"));

    for (String name : List.of("owned-copy", "owned")) {
      GetAttributesRequest top =
          GetAttributesRequest.newBuilder().setVolume(name).setInode(1).build();
      assertThat(VolumesGrpc.newBlockingStub(client.channel()).getAttributes(top).getAttributes())
          .extracting(Attributes::getUid, Attributes::getMode)
          .containsExactly(7, 040770);
      csi.delete(name);
    }
  }

  @Test
  void repeatedCallsCreateOneVolumeAndMoveItToTheTrash() {
    Map<String, String> parameters =
        Map.of("durability", "close", "csi.storage.k8s.io/pvc/name", "data");

    List<Volume> created =
        concurrently(i -> either(i).create(volume("once", ONCE).putAllParameters(parameters)));

    assertThat(created)
        .containsOnly(Volume.newBuilder().setVolumeId("once").setCapacityBytes(8 * MIB).build());
    assertThat(client.volumes().get("once").getDurability()).isEqualTo(Durability.DURABILITY_CLOSE);
    fails(
        ALREADY_EXISTS,
        "quota",
        () -> csi.create(volume("once", ONCE).setCapacityRange(size(9 * MIB))));
    fails(ALREADY_EXISTS, "shared", () -> csi.create(volume("once", MANY)));
    fails(
        ALREADY_EXISTS,
        "durability",
        () -> csi.create(volume("once", ONCE).putParameters("durability", "fsync")));
    fails(ALREADY_EXISTS, "source", () -> csi.create(copyOf("once", "once")));
    csi.delete("once");
    csi.delete("once");
    assertThat(client.volumes().trash()).map(VolumeRecord::getName).containsOnlyOnce("once");
  }

  @Test
  void aSharingModeAppliesOnlyToClaimsThatAreShared() {
    csi.create(volume("delegated", MANY).putParameters("sharing", "delegated"));
    csi.create(volume("database", ONCE).putParameters("sharing", "delegated"));

    assertThat(client.volumes().get("delegated").getSharing()).isEqualTo(Sharing.SHARING_DELEGATED);
    assertThat(client.volumes().get("database").getShared()).isFalse();
    csi.delete("delegated");
    csi.delete("database");
  }

  @Test
  void anyTextCanNameAVolume() {
    Volume created = csi.create(volume("../größe[0]", ONCE));

    assertThat(csi.create(volume("../größe[0]", ONCE))).isEqualTo(created);
    assertThat(csi.create(volume("../größe[1]", ONCE))).isNotEqualTo(created);
  }

  @Test
  void invalidCallsChangeNothing() throws IOException {
    VolumeCapability block =
        capability(ONCE).toBuilder()
            .setBlock(VolumeCapability.BlockVolume.getDefaultInstance())
            .build();
    Path target = target("invalid");
    Path link = Files.createSymbolicLink(directory.resolve("link"), target.getParent());

    fails(INVALID_ARGUMENT, "name", () -> csi.create(volume("", ONCE)));
    fails(INVALID_ARGUMENT, "access mode", () -> csi.create(volume("bad", Mode.UNKNOWN)));
    fails(
        INVALID_ARGUMENT, "empty", () -> csi.create(volume("bad", ONCE).clearVolumeCapabilities()));
    fails(
        INVALID_ARGUMENT,
        "block",
        () -> csi.create(volume("bad", ONCE).addVolumeCapabilities(block)));
    fails(INVALID_ARGUMENT, "-1", () -> csi.create(volume("bad", ONCE).setCapacityRange(size(-1))));
    fails(
        INVALID_ARGUMENT,
        "colour",
        () -> csi.create(volume("bad", ONCE).putParameters("colour", "red")));
    fails(
        INVALID_ARGUMENT,
        "quota",
        () -> csi.create(volume("bad", ONCE).putParameters("size", "1g")));
    fails(
        INVALID_ARGUMENT,
        "shared",
        () -> csi.create(volume("bad", MANY).putParameters("shared", "no")));
    fails(NOT_FOUND, "absent", () -> csi.create(copyOf("absent", "bad")));
    fails(INVALID_ARGUMENT, "volume_id", () -> csi.delete(""));
    fails(NOT_FOUND, "bad", () -> csi.expand("bad", MIB));
    fails(NOT_FOUND, "bad", () -> csi.snapshot("bad", "unused"));
    fails(NOT_FOUND, "bad", () -> csi.publish("bad", target, ONCE));
    fails(NOT_FOUND, "bad", () -> csi.publish("../bad", target, ONCE));
    fails(INVALID_ARGUMENT, "absolute", () -> csi.publish("bad", Path.of("relative"), ONCE));
    fails(INVALID_ARGUMENT, "symbolic link", () -> csi.publish("bad", link, ONCE));
    fails(INVALID_ARGUMENT, "'uid'", () -> csi.publish("bad", target, ONCE, "noatime, uid=5"));
    fails(
        INVALID_ARGUMENT,
        "own directory",
        () -> csi.unpublish("bad", settings("a").mounts().resolve("bad")));
    fails(NOT_FOUND, "not published", () -> csi.statistics("bad", target));

    assertThat(target).doesNotExist();
    assertThat(client.volumes().list()).map(VolumeRecord::getName).doesNotContain("bad");
  }

  @Test
  void aTargetThatTheDriverCannotSeeNamesTheValueToSet() {
    csi.create(volume("unseen", ONCE));
    Path kubelet = directory.resolve("snap/kubelet");
    Path target = kubelet.resolve("pods/uid/volumes/kubernetes.io~csi/data/mount");

    fails(
        INVALID_ARGUMENT,
        "(--kubelet-dir) to " + kubelet,
        () -> csi.publish("unseen", target, ONCE));

    assertThat(kubelet).doesNotExist();
  }

  @Test
  void aDriverWithAnotherKubeletDirectoryDoesNotTakeOver() throws IOException {
    csi.create(volume("held", ONCE));
    csi.publish("held", target("pod"), ONCE);
    DriverPaths elsewhere =
        DriverPaths.ofCsi(settings("a").stateDirectory(), directory.resolve("elsewhere"));

    assertThatThrownBy(new TakeoverCheck(client, elsewhere, "a, CSI driver")::run)
        .hasMessageContaining("held is mounted below another --kubelet-dir");
  }

  @Test
  void aVolumeIsReleasedWithItsLastTargetHoweverOftenItWasPublished() throws IOException {
    csi.create(volume("counted", ONCE));
    List<Path> targets = List.of(target("first"), target("second pod"));

    concurrently(i -> csi.publish("counted", targets.get(i % 2), ONCE));
    Files.writeString(targets.get(0).resolve("file"), "text");
    assertThat(Mounts.below(directory.resolve("pods")))
        .containsExactlyInAnyOrderElementsOf(targets);
    concurrently(_ -> csi.unpublish("counted", targets.get(0)));
    csi.unpublish("another", targets.get(1));

    assertThat(targets.get(0)).doesNotExist();
    assertThat(targets.get(1).resolve("file")).hasContent("text");
    fails(FAILED_PRECONDITION, "counted", () -> csi.delete("counted"));
    csi.unpublish("counted", targets.get(1));
    assertThat(client.volumes().get("counted").getHoldersList()).isEmpty();
    assertThat(settings("a").mounts().resolve("counted")).doesNotExist();
  }

  @Test
  void aPodThatCannotHaveAnExclusiveVolumeGetsNoDirectory() throws IOException {
    csi.create(volume("sole", ONE_POD));
    Path first = csi.publish("sole", target("first"), ONE_POD);
    Path second = target("second");

    fails(FAILED_PRECONDITION, "another pod", () -> csi.publish("sole", second, ONE_POD));
    fails(FAILED_PRECONDITION, "a, CSI driver", () -> otherServer.publish("sole", second, ONCE));

    assertThat(second).doesNotExist();
    Files.writeString(csi.publish("sole", first, ONE_POD).resolve("file"), "text");
    csi.unpublish("sole", first);
    assertThat(otherServer.publish("sole", second, ONE_POD).resolve("file")).hasContent("text");
  }

  @Test
  void serversShareAVolumeAndEachTargetHasItsOwnOptions() throws IOException {
    csi.create(volume("web", MANY));
    Path reader = csi.publish("web", target("reader"), Mode.MULTI_NODE_READER_ONLY, "noexec");
    Path writer = csi.publish("web", target("writer"), MANY);

    Files.writeString(writer.resolve("page"), "text");

    assertThat(otherServer.publish("web", target("remote"), MANY).resolve("page"))
        .hasContent("text");
    assertThatThrownBy(() -> Files.delete(reader.resolve("page")))
        .hasMessageContaining("Read-only");
    assertThat(BindMounts.table())
        .hasEntrySatisfying(
            reader,
            entry ->
                assertThat(entry.restrictions()).containsOnly("ro", "noexec", "nosuid", "nodev"));
    fails(ALREADY_EXISTS, "other options", () -> csi.publish("web", reader, MANY));
    fails(ALREADY_EXISTS, "web", () -> csi.publish("another", writer, MANY));
  }

  @Test
  void aMountedVolumeGrowsAndNeverShrinks() throws IOException {
    csi.create(volume("growing", ONCE).setCapacityRange(size(MIB)));
    Path target = csi.publish("growing", target("pod"), ONCE);
    assertThatThrownBy(() -> writeDurably(target.resolve("file"), 2 * MIB))
        .isInstanceOf(IOException.class);

    concurrently(i -> csi.expand("growing", (8 - i) * MIB));

    assertThat(csi.expand("growing", MIB)).isEqualTo(8 * MIB);
    await().until(() -> Files.getFileStore(target).getTotalSpace() == 8 * MIB);
    writeDurably(target.resolve("file"), 2 * MIB);
    await().until(() -> csi.statistics("growing", target).getUsage(0).getUsed() > 2 * MIB);
    VolumeUsage bytes = csi.statistics("growing", target).getUsage(0);
    assertThat(bytes.getUsed() + bytes.getAvailable())
        .isEqualTo(bytes.getTotal())
        .isEqualTo(8 * MIB);
  }

  @Test
  void aCloneHasItsSourcesFilesButItsOwnSizeAndAccessMode() throws IOException {
    csi.create(volume("origin", MANY));
    writeDurably(csi.publish("origin", target("origin"), MANY).resolve("file"), 5_000);
    CreateVolumeRequest.Builder request = copyOf("origin", "clone");

    fails(OUT_OF_RANGE, "source holds", () -> csi.create(request.setCapacityRange(size(2_000))));
    Volume clone = csi.create(request.setCapacityRange(size(9 * MIB)));

    assertThat(clone.getCapacityBytes()).isEqualTo(9 * MIB);
    assertThat(clone.getContentSource()).isEqualTo(request.getVolumeContentSource());
    assertThat(client.volumes().get("clone").getShared()).isFalse();
    assertThat(csi.publish("clone", target("clone"), ONCE).resolve("file")).hasSize(5_000);
    assertThat(csi.create(request)).isEqualTo(clone);
  }

  @Test
  void aSnapshotCanBeRestoredAndKeepsItsVolumeFromDeletion() throws IOException {
    csi.create(volume("saved", ONCE));
    Path target = csi.publish("saved", target("pod"), ONCE);
    writeDurably(target.resolve("file"), 100);
    client.volumes().snapshots().create("manual", List.of("saved"));

    List<Snapshot> taken = concurrently(i -> either(i).snapshot("saved", "monday"));
    Files.delete(target.resolve("file"));
    csi.unpublish("saved", target);
    String id = taken.getFirst().getSnapshotId();
    CreateVolumeRequest.Builder restore = volume("restored", ONCE);
    restore.getVolumeContentSourceBuilder().getSnapshotBuilder().setSnapshotId(id);
    csi.create(restore);

    assertThat(taken).containsOnly(taken.getFirst());
    fails(ALREADY_EXISTS, "saved", () -> csi.snapshot("restored", "monday"));
    fails(FAILED_PRECONDITION, "monday", () -> csi.delete("saved"));
    csi.deleteSnapshot(id);
    csi.deleteSnapshot(id);
    csi.delete("saved");
    assertThat(csi.create(restore).getVolumeId()).isEqualTo("restored");
    assertThat(csi.publish("restored", target, ONCE).resolve("file")).hasSize(100);
  }

  @Test
  void aPodOnADeadMountIsReportedAndItsReplacementGetsANewMount() throws IOException {
    csi.create(volume("dying", ONE_POD));
    csi.create(volume("foreign", ONCE));
    Path old = csi.publish("dying", target("old"), ONE_POD);
    writeDurably(old.resolve("file"), 100);
    Path foreign = otherServer.publish("foreign", target("foreign"), ONCE);
    Files.writeString(foreign.resolveSibling("vol_data.json"), "{\"driverName\":\"second.test\"}");
    assertThat(driver.podsOnDeadMounts()).isEmpty();

    assertThat(Mounts.detach(settings("a").mounts().resolve("dying"))).isZero();
    Path replacement = csi.publish("dying", target("new"), ONE_POD);

    assertThat(driver.podsOnDeadMounts()).containsOnly("old");
    assertThat(csi.statistics("dying", old).getVolumeCondition().getAbnormal()).isTrue();
    fails(FAILED_PRECONDITION, "dead", () -> csi.publish("dying", old, ONE_POD));
    csi.unpublish("dying", old);
    assertThat(driver.podsOnDeadMounts()).isEmpty();
    assertThat(replacement.resolve("file")).hasSize(100);
  }

  @Test
  void anOpenFileSurvivesAnUpgradeAndACrashOfTheDriver() throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/bin/busybox")), "needs busybox");
    CsiSettings settings = settings("c");
    DriverPaths paths = DriverPaths.ofCsi(settings.stateDirectory(), settings.mounts());
    String[] command = {
      "csi",
      "--node-id=c",
      "--kubelet-dir=" + settings.kubeletDirectory(),
      "--state-dir=" + settings.stateDirectory(),
      "--endpoints=" + cluster.endpoints().getFirst()
    };
    csi.create(volume("lasting", ONCE));
    Path target = target("lasting");
    opened(
        DriverPod.start(
            directory.resolve("keeper"), "csi-keeper", settings.stateDirectory().toString()));
    DriverPod old = opened(DriverPod.start(directory.resolve("old"), command));
    old.awaitStarts(1);
    opened(new CsiClient(settings.csiSocket())).publish("lasting", target, ONCE);
    assertThat(CsiDriver.start(settings, client, null, false)).isNull();
    // Another process holds the file: this one would flush it whenever it starts a process.
    Process writer =
        new ProcessBuilder("dd", "bs=1", "oflag=sync", "of=" + target.resolve("file")).start();

    append(writer, target.resolve("file"), 1);
    DriverPod upgraded = opened(DriverPod.start(directory.resolve("upgraded"), command));
    upgraded.awaitStarts(1);
    await().until(() -> old.drivers().isEmpty());
    append(writer, target.resolve("file"), 2);
    try (ResumeFile state = ResumeFile.open(paths.stateDirectory().resolve("lasting", "mount"))) {
      await().during(Duration.ofMillis(500)).until(() -> state.has(ResumeFile.Flag.CLEAN));
    }
    upgraded.drivers().forEach(ProcessHandle::destroyForcibly);
    upgraded.awaitStarts(2);
    append(writer, target.resolve("file"), 3);
    writer.getOutputStream().close();

    assertThat(writer.waitFor()).isZero();
    assertThat(old.process().isAlive()).isTrue();
    old.process().destroy();
    assertThat(old.process().waitFor()).isZero();
    opened(new CsiClient(settings.csiSocket())).unpublish("lasting", target);
    assertThat(csi.publish("lasting", target, ONCE).resolve("file"))
        .hasBinaryContent(new byte[] {1, 2, 3});
    assertThat(settings.registrationSocket()).exists();
    upgraded.process().destroy();
    assertThat(upgraded.process().waitFor()).isZero();
    assertThat(settings.registrationSocket()).doesNotExist();
  }

  private static void append(Process writer, Path file, int number) throws IOException {
    writer.getOutputStream().write(number);
    writer.getOutputStream().flush();
    await().until(() -> Files.exists(file) && Files.size(file) == number);
  }

  private static <T extends AutoCloseable> T opened(T resource) {
    OPENED.add(resource);
    return resource;
  }

  private static CsiSettings settings(String server) {
    return new CsiSettings(
        NAME, server, directory.resolve(server), directory.resolve(server, "run"));
  }

  private static CsiDriver startDriver(String server) throws IOException {
    return opened(
        Objects.requireNonNull(
            CsiDriver.start(settings(server), client, null, true, Duration.ZERO)));
  }

  /** Prepares a pod's directory as kubelet does. */
  private static Path target(String podUid) throws IOException {
    Path parent =
        Files.createDirectories(
            directory.resolve("pods", podUid, "volumes/kubernetes.io~csi/data"));
    Files.writeString(parent.resolve("vol_data.json"), "{\"driverName\":\"" + NAME + "\"}");
    return parent.resolve("mount");
  }

  private static CreateVolumeRequest.Builder copyOf(String source, String name) {
    CreateVolumeRequest.Builder request = volume(name, ONCE);
    request.getVolumeContentSourceBuilder().getVolumeBuilder().setVolumeId(source);
    return request;
  }

  private static void writeDurably(Path file, long bytes) throws IOException {
    Files.writeString(file, "x".repeat((int) bytes));
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
  }

  private static CsiClient either(int number) {
    return number % 2 == 0 ? csi : otherServer;
  }

  private static <T> List<T> concurrently(IntFunction<T> call) {
    return IntStream.range(0, 8).boxed().gather(Gatherers.mapConcurrent(8, call::apply)).toList();
  }

  private static void fails(Status.Code code, String text, ThrowingCallable call) {
    assertThatThrownBy(call).hasMessageStartingWith(code + ": ").hasMessageContaining(text);
  }
}
