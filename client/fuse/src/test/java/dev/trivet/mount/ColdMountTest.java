package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.client.SmallNode;
import dev.trivet.client.TrivetClient;
import dev.trivet.files.MountState;
import dev.trivet.files.VolumeFiles;
import dev.trivet.files.cache.DirectoryName;
import dev.trivet.files.content.WriteMemory;
import dev.trivet.files.queue.Futures;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.proto.api.AttributesResponse;
import dev.trivet.proto.api.LookupRequest;
import dev.trivet.proto.api.ReadDirectoryRequest;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.files.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The requests of a new mount while a database recovers on it. */
final class ColdMountTest {
  private static final long ROOT = FileTypes.ROOT;

  /** The root's files are named after their inodes, and fill four pages. */
  private static final int FIRST = 1000;

  private static final int LAST = 1999;

  private final List<String> requests = new CopyOnWriteArrayList<>();
  private SmallNode node;
  private TrivetClient client;
  private VolumeSession session;

  @BeforeEach
  void open() throws IOException {
    node = SmallNode.with(new Tables());
    client = TrivetClient.connect(List.of(node.endpoint()));
    Channel channel = ClientInterceptors.intercept(client.channel(), new Recorder());
    session = VolumeSession.open(channel, "volume", "test", Duration.ofMinutes(5), () -> 0);
  }

  @AfterEach
  void close() {
    session.close();
    client.close();
    node.close();
  }

  @Test
  void syncingEveryListedFileAndItsDirectoryCostsOnlyTheListing() {
    try (MountState state = mount(32 << 20)) {
      VolumeFiles files = new VolumeFiles(state);

      List<DirectoryName> page = files.names(ROOT).list(ByteString.EMPTY).names();
      while (!page.isEmpty()) {
        page.forEach(each -> sync(files, each.name()));
        page = files.names(ROOT).list(page.getLast().name()).names();
      }
      files.syncDirectory(ROOT);

      assertThat(requests).containsOnly("ReadDirectory").hasSize(4);
    }
  }

  @Test
  void filesThatAreOpenedWithoutAListingAreFetchedInPages() {
    try (MountState state = mount(32 << 20)) {
      syncFromLast(new VolumeFiles(state), LAST - FIRST + 1);

      assertThat(requests).hasSizeLessThan(8);
    }
  }

  @Test
  void aCacheThatIsHalfFullFetchesOnlyTheNamesThatAreAskedFor() {
    try (MountState state = mount(200 << 10)) {
      syncFromLast(new VolumeFiles(state), 10);

      assertThat(Collections.frequency(requests, "ReadDirectory")).isOne();
    }
  }

  private MountState mount(long cacheBytes) {
    MountState state =
        MountState.open(
            session,
            new MountState.Settings(
                WriteMemory.ofHeap(), cacheBytes, Duration.ZERO, Clock.systemUTC()));
    var _ = state.attributes().get(ROOT);
    requests.clear();
    return state;
  }

  private static void syncFromLast(VolumeFiles files, int count) {
    for (int i = 0; i < count; i++) {
      sync(files, name(LAST - i));
    }
  }

  private static void sync(VolumeFiles files, ByteString name) {
    Attributes found = Objects.requireNonNull(files.lookup(ROOT, name));
    long inode = found.getInode();
    assertThat(inode).isEqualTo(number(name));
    var _ = files.open(inode);
    files.sync(inode);
    files.flush(inode, Futures::join);
    files.close(inode);
  }

  private static ByteString name(int inode) {
    return ByteString.copyFromUtf8(Integer.toString(inode));
  }

  private static int number(ByteString name) {
    return Integer.parseInt(name.toStringUtf8());
  }

  private final class Recorder implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      String name = Objects.requireNonNull(method.getBareMethodName());
      if (!name.startsWith("Renew")) {
        requests.add(name);
      }
      return next.newCall(method, options);
    }
  }

  private static final class Tables extends GrantedSessions {
    @Override
    public void lookup(LookupRequest request, StreamObserver<AttributesResponse> response) {
      response.onNext(
          AttributesResponse.newBuilder().setAttributes(inode(number(request.getName()))).build());
      response.onCompleted();
    }

    @Override
    public void readDirectory(
        ReadDirectoryRequest request, StreamObserver<ReadDirectoryResponse> response) {
      ReadDirectoryResponse.Builder page = ReadDirectoryResponse.newBuilder().setParent(ROOT);
      int next = request.getAfterName().isEmpty() ? FIRST : number(request.getAfterName()) + 1;
      for (; next <= LAST && page.getEntriesCount() < request.getLimit(); next++) {
        page.addEntriesBuilder().setName(name(next)).setAttributes(inode(next));
      }
      response.onNext(page.setMore(next <= LAST).build());
      response.onCompleted();
    }
  }
}
