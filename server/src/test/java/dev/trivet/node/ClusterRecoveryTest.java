package dev.trivet.node;

import static dev.trivet.node.StoredSamples.patiently;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.node.bootstrap.IdentityFile;
import dev.trivet.node.recovery.Recovery;
import dev.trivet.proto.api.RenewSessionRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.recovery.RecoveryReport;
import dev.trivet.replicate.ratis.RaftFiles;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Recovery of a data directory that is damaged, or whose recovery was interrupted. */
@Timeout(300)
@Tag("system")
final class ClusterRecoveryTest {
  @TempDir Path directory = Path.of("");

  private @Nullable InProcessCluster cluster;
  private Path data = Path.of("");
  private long session;
  private long lostVersion;

  @BeforeEach
  void writeAndStop() throws Exception {
    cluster = new InProcessCluster(directory, 1);
    data = directory.resolve("n1");
    samples().createBucket();
    samples().putBlob("kept");
    session = samples().putFile("data");
    var _ = keys().put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("last-key")).build());
    lostVersion = samples().putVersion("later");
    cluster().stop("n1");
  }

  @AfterEach
  void stopNodes() {
    cluster().close();
  }

  @Test
  void aLostStoreIsRebuiltFromTheLogAndMountsAreFenced() throws Exception {
    Directories.deleteTree(data.resolve(DataParts.STORE));

    RecoveryReport report = recover(data, 1_000);

    assertThat(report.getWarningsList()).singleElement().asString().contains("store is damaged");
    assertThat(report.getMissingExtents()).isZero();
    assertServes();
    assertThatThrownBy(() ->
            VolumesGrpc.newBlockingStub(cluster().channel("n1"))
                .renewSession(RenewSessionRequest.newBuilder().setSessionId(session).build()))
        .hasMessageContaining("fenced");
    ByteString key = ByteString.copyFromUtf8("last-key");
    assertThat(keys().range(RangeRequest.newBuilder().setKey(key).build()).getCount()).isOne();
    assertThat(keys().put(PutRequest.newBuilder().setKey(key).build()).getHeader().getRevision())
        .isGreaterThan(1_000_000_000);
    assertThat(
            keys().range(RangeRequest.newBuilder().setKey(key).setRevision(2).build()).getCount())
        .isOne();
    assertThatThrownBy(
            () -> keys().range(RangeRequest.newBuilder().setKey(key).setRevision(3).build()))
        .hasMessageContaining("compacted");
  }

  @Test
  void aDamagedLogIsKeptUpToTheDamageAndLostVersionsAreNotIssuedAgain() throws Exception {
    Directories.deleteTree(data.resolve(DataParts.STORE));
    try (Stream<Path> files = Files.list(RaftFiles.logs(data).getFirst())) {
      Path segment =
          files.filter(file -> file.toString().contains("log_inprogress")).findAny().orElseThrow();
      Files.writeString(
          segment,
          Files.readString(segment, ISO_8859_1).replace("last-key", "lost-key"),
          ISO_8859_1);
    }

    RecoveryReport report = recover(data, 0);

    assertThat(report.getWarningsList()).anyMatch(text -> text.contains("the log cannot be read"));
    assertThat(report.getRevision()).isOne();
    assertServes();
    assertThat(samples().putVersion("new")).isGreaterThan(lostVersion);
  }

  @Test
  void aRecoveryThatIsNotCommittedChangesNothing() throws Exception {
    Path killed = directory.resolve("killed");
    String before;
    try (Recovery recovery = Recovery.prepare(data, 0)) {
      before = recovery.report().getFormerClusterId();
      assertThatThrownBy(() -> Recovery.prepare(data, 0)).hasMessageContaining("in use");
      Directories.linkTree(data, killed);
    }
    assertThat(data.resolve("recovery")).doesNotExist();
    Directories.deleteTree(data);
    Files.move(killed, data);

    assertServes();

    assertThat(new IdentityFile(data).read().clusterId()).isEqualTo(before);
    assertThat(data.resolve("recovery")).doesNotExist();
  }

  @Test
  void aCommittedRecoveryIsCompletedByTheNextRunOrStartWhereverItWasKilled() throws Exception {
    Path killed = directory.resolve("killed");
    RecoveryReport first;
    try (Recovery recovery = Recovery.prepare(data, 0)) {
      recovery.commit();
      first = recovery.report();
      Directories.linkTree(data, killed);
    }
    Path staged = killed.resolve("recovery").resolve(first.getClusterId());

    for (String part : List.of("store", "raft")) {
      Directories.deleteTree(killed.resolve(part));
      assertRecoversAgain(killed, first);
      Directories.deleteTree(data);
      Directories.linkTree(killed, data);
      Files.move(staged.resolve(part), killed.resolve(part));
      assertRecoversAgain(killed, first);
    }

    assertServes();
    assertThat(new IdentityFile(data).read().clusterId()).isEqualTo(first.getClusterId());
  }

  private void assertRecoversAgain(Path killed, RecoveryReport first) throws IOException {
    Path copy = directory.resolve("again");
    Directories.linkTree(killed, copy);
    RecoveryReport second = recover(copy, 0);
    assertThat(second.getWarningsList()).isEmpty();
    assertThat(second.getLastIndex()).isEqualTo(first.getLastIndex() + 1);
    assertThat(second.getRevision()).isGreaterThan(first.getRevision());
    Directories.deleteTree(copy);
  }

  private static RecoveryReport recover(Path directory, long revisionBump) throws IOException {
    try (Recovery recovery = Recovery.prepare(directory, revisionBump)) {
      recovery.commit();
      return recovery.report();
    }
  }

  private void assertServes() {
    cluster().start("n1");
    patiently().until(() -> samples().hasBlob("kept"));
  }

  private StoredSamples samples() {
    return new StoredSamples(cluster().channel("n1"));
  }

  private KVGrpc.KVBlockingStub keys() {
    return KVGrpc.newBlockingStub(cluster().channel("n1"));
  }

  private InProcessCluster cluster() {
    return requireNonNull(cluster);
  }
}
