package dev.trivet.mount;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.files.MountState;
import dev.trivet.files.cache.DirectoryName;
import dev.trivet.files.cache.Listing;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.content.WriteMemory;
import dev.trivet.files.queue.Futures;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.mount.requests.DirectoryStream;
import dev.trivet.proto.api.CloseSessionRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.MakeNode;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/** The mount's logic on a real session, called the way the kernel would call it. */
final class TestMount implements AutoCloseable {
  static final long ROOT = FileTypes.ROOT;

  /** With this linger, the journal is sent only when it is full or a caller waits. */
  static final Duration NEVER = Duration.ofDays(1);

  final MountState state;
  final FaultyChannel channel;
  private final TrivetClient client;
  private final VolumeSession session;

  TestMount(InProcessNode node, String volume) {
    this(node, volume, settings(32 << 20, NEVER), new FaultyChannel(node.client().channel()));
  }

  TestMount(
      InProcessNode node, String volume, MountState.Settings settings, FaultyChannel channel) {
    this(node.client(), volume, settings, channel, channel);
  }

  /** A mount with framed connections, which get no faults. */
  static TestMount framed(TrivetClient client, String volume, MountState.Settings settings) {
    FaultyChannel channel = new FaultyChannel(client.channel());
    return new TestMount(client, volume, settings, channel, channel.withFrames());
  }

  private TestMount(
      TrivetClient client,
      String volume,
      MountState.Settings settings,
      FaultyChannel channel,
      Channel outer) {
    this.client = client;
    this.channel = channel;
    session = VolumeSession.open(outer, volume, "test", Duration.ofMinutes(10), System::nanoTime);
    state = MountState.open(session, settings);
  }

  static MountState.Settings settings(long cacheBytes, Duration linger) {
    return new MountState.Settings(
        new WriteMemory(64 << 20), cacheBytes, linger, Clock.systemUTC());
  }

  static ByteString name(String text) {
    return ByteString.copyFromUtf8(text);
  }

  VolumeSession session() {
    return session;
  }

  long make(long parent, String name, int mode) {
    MakeNode.Builder node = MakeNode.newBuilder().setParent(parent).setName(name(name));
    if (mode == FileTypes.SYMBOLIC_LINK) {
      node.setSymlinkTarget(name("target"));
    }
    return state.names().make(node.setMode(mode | 0644).build()).getInode();
  }

  /** Creates and opens a file in the root directory. */
  OpenFile create(String name) {
    return state.files().open(make(ROOT, name, FileTypes.REGULAR));
  }

  void write(OpenFile file, long offset, byte[] bytes) {
    var _ = state.space().write(file, offset, ByteBuffer.wrap(bytes), false);
  }

  /** FLUSH and RELEASE. */
  void close(OpenFile file) {
    try {
      state.files().flush(file, Futures::join);
    } finally {
      state.files().close(file.inode().number());
    }
  }

  static byte[] read(OpenFile file, long offset, int length) {
    byte[] bytes = new byte[length];
    // A request's buffer has the bytes of earlier requests.
    Arrays.fill(bytes, (byte) 0x55);
    ByteBuffer target = ByteBuffer.wrap(bytes);
    file.read(offset, target);
    return Arrays.copyOf(bytes, target.position());
  }

  byte[] content(long inode) {
    OpenFile file = state.files().open(inode);
    try {
      return read(file, 0, Math.toIntExact(state.attributes().get(inode).getSizeBytes()));
    } finally {
      state.files().close(inode);
    }
  }

  byte[] content(String name) {
    return content(Objects.requireNonNull(state.names().lookup(ROOT, name(name))).getInode());
  }

  List<String> list(long directory) {
    DirectoryStream stream = new DirectoryStream(new AtomicLong());
    List<String> names = new ArrayList<>();
    Listing.Source source = state.cache().names(directory);
    for (DirectoryName each = stream.get(0, source);
        each != null;
        each = stream.get(names.size(), source)) {
      names.add(each.name().toStringUtf8());
    }
    return names;
  }

  /** The attributes of everything by its path; the root's is empty. */
  SortedMap<String, Attributes> tree() {
    SortedMap<String, Attributes> tree = new TreeMap<>();
    addTo(tree, "", state.attributes().get(ROOT));
    return tree;
  }

  private void addTo(Map<String, Attributes> tree, String path, Attributes attributes) {
    tree.put(path, attributes);
    if ((attributes.getMode() & FileTypes.TYPE_BITS) == FileTypes.DIRECTORY) {
      for (String name : list(attributes.getInode())) {
        Attributes child = state.names().lookup(attributes.getInode(), name(name));
        addTo(tree, path + "/" + name, Objects.requireNonNull(child));
      }
    }
  }

  /** For the cluster this is a crash of the mount: none of its later commands has an effect. */
  void crash() {
    CloseSessionRequest request =
        CloseSessionRequest.newBuilder().setSessionId(session.calls().sessionId()).build();
    // It is rejected until the session's journal is closed.
    await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .ignoreException(StatusRuntimeException.class)
        .until(() -> VolumesGrpc.newBlockingStub(client.channel()).closeSession(request) != null);
  }

  /** Ends the mount without writing anything back. */
  @Override
  public void close() {
    session.close();
    state.close();
  }
}
