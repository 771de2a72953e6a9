package dev.trivet.mount;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.files.MountState;
import dev.trivet.files.cache.DirectoryName;
import dev.trivet.files.locks.FileLocks;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.posix.OpenFlags;
import dev.trivet.files.queue.Futures;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.mount.shared.SharedMount;
import dev.trivet.proto.api.CloseSessionRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.SetAttributes;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** A mount of a shared volume on a real session, called the way the kernel would call it. */
final class SharingMount implements AutoCloseable {
  static final long ROOT = FileTypes.ROOT;
  static final Duration TIME_TO_LIVE = Duration.ofMinutes(10);
  private static final int O_RDWR = 2;
  private static final int O_EXCL = 0200;
  private static final int O_TRUNC = 01000;

  final FaultyChannel channel;
  final SharedMount shared;

  /** Where the methods that take a name look. */
  volatile long directory = ROOT;

  private final InProcessNode node;
  final VolumeSession session;
  private final AtomicLong skippedNanos = new AtomicLong();

  SharingMount(InProcessNode node, String volume) {
    this(node, volume, new FaultyChannel(node.client().channel()), 1 << 20);
  }

  SharingMount(InProcessNode node, String volume, FaultyChannel channel, long cacheBytes) {
    this(node, VolumeSession.request(volume, "test", TIME_TO_LIVE), channel, cacheBytes);
  }

  SharingMount(
      InProcessNode node,
      OpenSessionRequest.Builder request,
      FaultyChannel channel,
      long cacheBytes) {
    this.node = node;
    this.channel = channel;
    LongSupplier clock = () -> System.nanoTime() + skippedNanos.get();
    session = VolumeSession.open(channel.withFrames(), request.setCanShare(true), clock);
    shared =
        SharedMount.join(MountState.open(session, TestMount.settings(cacheBytes, TestMount.NEVER)));
  }

  /** As for a request, the result counts only if the session is certainly live afterwards. */
  <T extends @Nullable Object> T call(Function<FileSystem, T> request) {
    FileSystem files = shared.enter();
    try {
      T result = request.apply(files);
      if (!session.isCertain()) {
        throw ErrorCode.SESSION_EXPIRED.exception();
      }
      return result;
    } finally {
      shared.leave();
    }
  }

  void run(Consumer<FileSystem> request) {
    var _ =
        call(files -> {
          request.accept(files);
          return true;
        });
  }

  static MakeNode node(String name, int type) {
    return MakeNode.newBuilder()
        .setParent(ROOT)
        .setName(TestMount.name(name))
        .setMode(type | 0644)
        .build();
  }

  /** Creates or truncates a file, and leaves it open. */
  long create(String name, boolean isExclusive) {
    OpenFlags flags = new OpenFlags(O_RDWR | O_TRUNC | (isExclusive ? O_EXCL : 0));
    MakeNode make = node(name, FileTypes.REGULAR).toBuilder().setParent(directory).build();
    Attributes file = call(files -> files.create(make, flags));
    if (file.getSizeBytes() > 0) {
      SetAttributes.Builder empty = SetAttributes.newBuilder().setInode(file.getInode());
      run(files -> files.setAttributes(empty.setSizeBytes(0).build()));
    }
    return file.getInode();
  }

  /** Creates a directory in the root, and works there from now on. */
  void enterNew(String name) {
    directory = call(files -> files.make(node(name, FileTypes.DIRECTORY))).getInode();
  }

  void put(String name, byte[] content) {
    long inode = create(name, false);
    write(inode, 0, content);
    close(inode);
  }

  @Nullable Attributes lookup(String name) {
    return this.<@Nullable Attributes>call(files -> files.lookup(directory, TestMount.name(name)));
  }

  long open(String name) {
    long inode = Objects.requireNonNull(lookup(name), name).getInode();
    run(files -> files.open(inode));
    return inode;
  }

  void write(long inode, long offset, byte[] bytes) {
    run(files -> files.write(inode, offset, ByteBuffer.wrap(bytes), false));
  }

  byte[] read(long inode) {
    long size = call(files -> files.attributes(inode)).getSizeBytes();
    ByteBuffer target = ByteBuffer.allocate(Math.toIntExact(size) + 1);
    run(files -> files.read(inode, 0, target));
    return Arrays.copyOf(target.array(), target.position());
  }

  byte[] content(String name) {
    long inode = open(name);
    try {
      return read(inode);
    } finally {
      run(files -> files.close(inode));
    }
  }

  void flush(long inode) {
    run(files -> files.flush(inode, Futures::join));
  }

  /** FLUSH and RELEASE. */
  void close(long inode) {
    try {
      flush(inode);
    } finally {
      run(files -> files.close(inode));
    }
  }

  List<String> list() {
    List<String> names = new ArrayList<>();
    while (true) {
      ByteString after = TestMount.name(names.isEmpty() ? "" : names.getLast());
      List<DirectoryName> page = call(files -> files.names(directory).list(after).names());
      if (page.isEmpty()) {
        return names;
      }
      page.forEach(each -> names.add(each.name().toStringUtf8()));
    }
  }

  /** Moves the session's clock forward. */
  void skip(Duration time) {
    skippedNanos.addAndGet(time.toNanos());
  }

  boolean owns(long inode) {
    return shared.files().owns(inode);
  }

  long position() {
    return shared.files().sharing().position();
  }

  boolean holdsLease() {
    return node.holdsLease(session.calls().sessionId());
  }

  /** Lets the session's time run out: first by the mount's clock, and then on the cluster. */
  void expire() {
    skip(TIME_TO_LIVE);
    var _ =
        VolumesGrpc.newBlockingStub(node.client().channel())
            .closeSession(
                CloseSessionRequest.newBuilder().setSessionId(session.calls().sessionId()).build());
  }

  FileLocks locks() {
    return shared.files().locks();
  }

  /** Ends the mount without writing anything back. */
  @Override
  public void close() {
    session.close();
    shared.close();
  }
}
