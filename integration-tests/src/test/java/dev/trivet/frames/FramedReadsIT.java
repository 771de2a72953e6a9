package dev.trivet.frames;

import static dev.trivet.frames.FramePorts.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.frames.FrameConnection;
import dev.trivet.errors.ErrorCode;
import dev.trivet.files.data.DataPath;
import dev.trivet.local.TestClients;
import dev.trivet.proto.api.CloseSessionRequest;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Allocate;
import dev.trivet.proto.files.CopyRange;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.PunchHole;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Write;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A mount's data path, and single frames, against a real node with authentication. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("system")
final class FramedReadsIT {
  private static final int SIZE = 200_000;

  /** The content lies across the boundary of two windows of the slice cache. */
  private static final long BASE = (4 << 20) - SIZE / 2;

  private static final AtomicInteger VOLUMES = new AtomicInteger();
  private static ApiCluster cluster;
  private static ApiNode node;
  private static TrivetClient root;

  private final SplittableRandom random = new SplittableRandom(1);
  private final MountedFile file = new MountedFile();

  @BeforeAll
  static void startNode() throws IOException {
    cluster = new ApiCluster(List.of(TokenKind.SIMPLE));
    node = cluster.leader();
    var _ = node.replica.propose(FeatureLevel.raiseTo(FeatureLevel.HIGHEST)).join();
    root = connect("root");
    root.access().addUser("root", "secret");
    root.access().addUser("other", "secret");
    root.access().grantRole("root", "root");
    root.access().enable();
  }

  @AfterAll
  static void stopNode() throws IOException {
    root.close();
    cluster.close();
  }

  @Test
  void readsReflectEveryKindOfChange() {
    for (int step = 0; step < 24; step++) {
      int at = random.nextInt(SIZE / 2, SIZE - 9000);
      int length = random.nextInt(1, 9000);
      file.write(0, SIZE, false);
      file.readUntilMapped();
      Operation.Builder change = Operation.newBuilder();
      Arrays.fill(file.content, at, at + length, (byte) 0);
      switch (step % 8) {
        case 0, 1 -> file.write(at, length, step % 8 == 0);
        case 2 ->
            file.mutate(
                change.setPunchHole(
                    PunchHole.newBuilder()
                        .setInode(file.inode)
                        .setOffset(BASE + at)
                        .setLength(length)));
        case 3 ->
            file.mutate(
                change.setAllocate(
                    Allocate.newBuilder()
                        .setInode(file.inode)
                        .setOffset(BASE + at)
                        .setLength(length)
                        .setZero(true)));
        case 4 -> {
          System.arraycopy(file.content, 0, file.content, at, length);
          file.mutate(
              change.setCopyRange(
                  CopyRange.newBuilder()
                      .setSourceInode(file.inode)
                      .setSourceOffset(BASE)
                      .setTargetInode(file.inode)
                      .setTargetOffset(BASE + at)
                      .setLength(length)));
        }
        case 5 -> {
          Arrays.fill(file.content, at, SIZE, (byte) 0);
          for (int size : List.of(at, SIZE)) {
            file.mutate(
                change.setSetAttributes(
                    SetAttributes.newBuilder().setInode(file.inode).setSizeBytes(BASE + size)));
          }
        }
        case 6 ->
            file.data.changed(
                List.of(file.inode),
                file.stub.mutate(file.writing(at, length, false)).getLogIndex());
        default -> {
          MutateRequest late = file.writing(at, length, false);
          file.data.mutated(late, 0);
          var _ = file.stub.mutate(late);
          file.write(0, 1, true);
        }
      }
      file.check(at - 1, length + 2);
      file.check(0, SIZE);
      file.check(SIZE - 10, 100);
    }
  }

  @Test
  void aLateResponseDoesNotHideAnotherMountsNewerWrite() {
    MutateRequest own = file.writing(0, 100, false);
    var _ = file.stub.mutate(own);
    file.data.changed(
        List.of(file.inode), file.stub.mutate(file.writing(0, 50, false)).getLogIndex());
    file.readUntilMapped();

    // A retry's response names the index of the retry.
    var _ = new MountedFile();
    file.data.mutated(own, node.replica.appliedIndex());

    file.check(0, 100);
  }

  @Test
  void overwrittenPagesAreReadByExtentAndCounted() throws Exception {
    file.readUntilMapped();
    file.write(0, 1, false);
    String byExtent = "trivet_framed_requests_total{type=\"read_extents\"}";
    String sent = "trivet_sent_bytes_total{api=\"volume\"}";
    double readsBefore = metric(byExtent);
    double bytesBefore = metric(sent);
    for (int page = 1; page <= 10; page++) {
      file.write(page * 8192, 8192, false);
      file.check(page * 8192, 8192);
    }
    assertThat(metric(byExtent) - readsBefore).isEqualTo(10);
    assertThat(metric(sent) - bytesBefore).isGreaterThan(10 * 8192);
  }

  @Test
  void bytesThatHaveMovedAreFoundAgain() {
    file.readUntilMapped();
    ExtentId old = file.firstExtent();
    var _ = file.stub.mutate(file.storing(0, SIZE, false));
    node.extents.discard(List.of(old));
    await().until(() -> !node.extents.isHere(old));

    file.check(0, SIZE);
  }

  @Test
  void aDamagedBlockIsNeverReturned() throws IOException {
    file.readUntilMapped();
    String id = file.firstExtent().toString();
    Path path = cluster.directoryOf(node).resolve("extents", id.substring(0, 2), id + ".extent");
    byte[] stored = Files.readAllBytes(path);
    stored[1000]++;
    Files.write(path, stored);

    assertThatThrownBy(() -> file.check(0, 8192)).hasMessageContaining("the data is lost");
  }

  @Test
  void onlyALiveSessionOfTheVolumeAndItsUserReadsAnExtent() {
    List<ExtentSlice> slices = file.map();
    ByteBuffer request = file.range(SIZE).encode(slices);
    try (TrivetClient other = connect("other");
        FrameConnection theirs = open(other);
        FrameConnection own = open(root)) {
      assertFails(
          ErrorCode.PRECONDITION_FAILED,
          () -> call(own, RangeRead.READ_EXTENTS, new MountedFile().range(SIZE).encode(slices)));
      List<Integer> types =
          List.of(RangeRead.READ_EXTENTS, RangeRead.READ_MAP, RangeRead.READ_FILE);
      types.forEach(
          type -> assertFails(ErrorCode.PERMISSION_DENIED, () -> call(theirs, type, request)));
      assertThat(call(own, RangeRead.READ_EXTENTS, request))
          .isEqualTo(ByteBuffer.wrap(file.content));

      var _ =
          file.stub.closeSession(
              CloseSessionRequest.newBuilder().setSessionId(file.session).build());
      types.forEach(type -> assertFails(ErrorCode.SESSION_EXPIRED, () -> call(own, type, request)));
    }
  }

  @Test
  void malformedReadsAreRejected() {
    ExtentId id = file.firstExtent();
    try (FrameConnection own = open(root)) {
      assertFails(
          ErrorCode.UNREADABLE_REQUEST,
          () -> call(own, RangeRead.READ_FILE, ByteBuffer.allocate(5)));
      assertFails(
          ErrorCode.INVALID_ARGUMENT,
          () ->
              call(
                  own, RangeRead.READ_FILE, file.range(RangeRead.MAX_BYTES + 1).encode(List.of())));
      assertFails(
          ErrorCode.INVALID_ARGUMENT,
          () -> call(own, RangeRead.READ_EXTENTS, file.range(SIZE).encode(List.of())));
      for (int offset : List.of(-1, SIZE)) {
        ByteBuffer outside =
            file.range(1).encode(List.of(new ExtentSlice(BASE, 1, id.high(), id.low(), offset)));
        assertFails(ErrorCode.INVALID_RANGE, () -> call(own, RangeRead.READ_EXTENTS, outside));
      }
    }
  }

  private static TrivetClient connect(String user) {
    return TestClients.builder(List.of(cluster.endpoints())).user(user, "secret").connect();
  }

  private static FrameConnection open(TrivetClient client) {
    return Objects.requireNonNull(FrameClient.of(client.channel()))
        .connect(cluster.endpoints(), FramePorts.TIMEOUT);
  }

  private static ByteBuffer call(FrameConnection connection, int type, ByteBuffer request) {
    return connection.call(type, FramePorts.TIMEOUT, request);
  }

  private static double metric(String name) throws IOException, InterruptedException {
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create("http://" + cluster.endpoints() + "/metrics")).build();
      return http.send(request, HttpResponse.BodyHandlers.ofString())
          .body()
          .lines()
          .filter(line -> line.startsWith(name))
          .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
          .sum();
    }
  }

  /** A file in a new volume, and what it should contain from {@link #BASE} on. */
  private final class MountedFile {
    final VolumesGrpc.VolumesBlockingStub stub = VolumesGrpc.newBlockingStub(root.channel());
    final byte[] content = new byte[SIZE];
    final long session = VOLUMES.incrementAndGet();
    final DataPath data = new DataPath(root.channel(), session, () -> true);
    final long inode;

    MountedFile() {
      String volume =
          root.volumes()
              .create(CreateVolumeRequest.newBuilder().setName("volume-" + session).build())
              .getName();
      data.renewed(
          stub.openSession(
                  OpenSessionRequest.newBuilder()
                      .setVolume(volume)
                      .setHolder("test")
                      .setSessionId(session)
                      .setTtlMillis(600_000)
                      .build())
              .getLogIndex());
      MakeNode.Builder make =
          MakeNode.newBuilder()
              .setParent(1)
              .setName(ByteString.copyFromUtf8("file"))
              .setMode(0100644);
      inode =
          stub.mutate(request(Operation.newBuilder().setMakeNode(make)).build())
              .getResults(0)
              .getAttributes()
              .getInode();
      write(0, SIZE, false);
    }

    void mutate(Operation.Builder operation) {
      commit(request(operation).build());
    }

    void write(int at, int length, boolean isInline) {
      commit(writing(at, length, isInline));
    }

    private void commit(MutateRequest request) {
      data.mutated(request, stub.mutate(request).getLogIndex());
    }

    /** Changes the expected content, and returns the mutation that stores it. */
    MutateRequest writing(int at, int length, boolean isInline) {
      byte[] bytes = new byte[length];
      random.nextBytes(bytes);
      System.arraycopy(bytes, 0, content, at, length);
      return storing(at, length, isInline);
    }

    MutateRequest storing(int at, int length, boolean isInline) {
      ByteString bytes = ByteString.copyFrom(content, at, length);
      Slice.Builder slice =
          Slice.newBuilder().setOffset(BASE + at).setLength(length).setInline(bytes);
      long began = 0;
      if (!isInline) {
        WriteExtentResponse uploaded =
            Assertions.assertDoesNotThrow(() -> data.upload(bytes.asReadOnlyByteBufferList()));
        slice.setExtent(ExtentRange.newBuilder().setExtentId(uploaded.getExtent().getId()));
        began = uploaded.getUploadBeganMillis();
      }
      return request(
              Operation.newBuilder().setWrite(Write.newBuilder().setInode(inode).addSlices(slice)))
          .setUploadBeganMillis(began)
          .build();
    }

    private MutateRequest.Builder request(Operation.Builder operation) {
      return MutateRequest.newBuilder().setSessionId(session).addOperations(operation);
    }

    void check(int at, int length) {
      ByteBuffer target = ByteBuffer.allocateDirect(length);
      data.read(inode, BASE + at, target);
      assertThat(target.flip())
          .isEqualTo(ByteBuffer.wrap(content, at, Math.min(length, SIZE - at)));
    }

    void readUntilMapped() {
      for (int i = 0; i < 33; i++) {
        check(SIZE / 2 - 1, 2);
      }
    }

    RangeRead range(int length) {
      return new RangeRead(session, 1, 1, inode, BASE, length);
    }

    List<ExtentSlice> map() {
      try (FrameConnection connection = open(root)) {
        return ExtentSlice.decodeAll(
            call(connection, RangeRead.READ_MAP, range(SIZE).encode(List.of()))
                .position(Long.BYTES));
      }
    }

    ExtentId firstExtent() {
      ExtentSlice first = map().getFirst();
      return new ExtentId(first.idHigh(), first.idLow());
    }
  }
}
