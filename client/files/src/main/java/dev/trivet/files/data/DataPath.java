package dev.trivet.files.data;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.frames.NearestCalls;
import dev.trivet.client.internal.routing.NearestNode;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.client.internal.session.ExtentUpload;
import dev.trivet.client.internal.session.SessionTransport;
import dev.trivet.errors.ErrorCode;
import dev.trivet.files.memory.Budget;
import dev.trivet.files.threads.Threads;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.ReadDirectoryRequest;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.api.ReadFileRequest;
import dev.trivet.proto.api.ReadFileResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.proto.sharing.ReadSharedResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The reads and uploads of one session. Each method blocks for one attempt and throws gRPC's
 * exception if that fails.
 *
 * <p>A read first goes to the nearest node with the log index that the node must have applied, over
 * a framed connection if it reads content and one is available. If that fails in any way but a
 * missing name, it is repeated at the leader with a read barrier. The result of the first kind is
 * current only if the session was live when it arrived, so the caller must check that before it
 * uses it. Thread-safe.
 */
public final class DataPath {
  private static final Logger LOG = LoggerFactory.getLogger(DataPath.class);
  private static final Duration NEAR_READ_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(4);
  private static final Duration UPLOAD_TIMEOUT = Duration.ofSeconds(30);
  private static final int MAX_RANGE_BYTES = 1 << 20;

  private static final int MAX_CHUNKS = ReadAhead.chunksFor(Runtime.getRuntime().maxMemory());

  /** Read-ahead chunks of all mounts of this process, which share its memory. */
  private static final BufferPool READ_AHEAD_CHUNKS =
      new BufferPool(MAX_CHUNKS, ReadAhead.CHUNK_BYTES);

  /** One for each chunk, so that no mount's chunk waits for another's. */
  private static final Executor READ_AHEAD_THREADS = Threads.pool("read-ahead", MAX_CHUNKS);

  /**
   * The bytes that all mounts have in the network's buffers. An attempt has a deadline, so no mount
   * can keep its part.
   */
  private static final Semaphore READ_BYTES = new Semaphore(Budget.heapPart(8, 64 << 20), true);

  private static final Semaphore UPLOAD_BYTES = new Semaphore(Budget.heapPart(8, 64 << 20), true);

  private final Channel channel;
  private final SessionTransport transport;
  private final long sessionId;
  private final BooleanSupplier isOnlyWriter;
  private final LogPositions positions = new LogPositions();
  private final CallActivity activity = new CallActivity();
  private final SmallFiles smallFiles = new SmallFiles();
  private final TreeReadAhead trees =
      new TreeReadAhead(SmallFiles.LIMIT_BYTES / 4, System::nanoTime);
  private final ReadAhead readAhead;

  /** Null if the channel has no framed connections. */
  private final @Nullable FramedReader framed;

  /**
   * @param isOnlyWriter whether every change that a read must see has been reported here
   */
  public DataPath(Channel channel, long sessionId, BooleanSupplier isOnlyWriter) {
    this(channel, SessionTransport.of(channel), sessionId, isOnlyWriter);
  }

  /** Like the other constructor, with a transport for the unary calls. */
  public DataPath(
      Channel channel, SessionTransport transport, long sessionId, BooleanSupplier isOnlyWriter) {
    this.channel = channel;
    this.transport = transport;
    this.sessionId = sessionId;
    this.isOnlyWriter = isOnlyWriter;
    FrameClient frames = FrameClient.of(channel);
    this.framed = frames == null ? null : new FramedReader(frames.nearest(), sessionId, positions);
    this.readAhead =
        new ReadAhead(this::fetch, this::contentVersion, READ_AHEAD_CHUNKS, READ_AHEAD_THREADS);
  }

  /** Of all calls of the session. */
  public CallActivity activity() {
    return activity;
  }

  /** The session was opened or renewed at this log index. */
  public void renewed(long logIndex) {
    positions.renewed(logIndex);
  }

  /**
   * Must be called for each mutation that may have been applied, before any read relies on it.
   *
   * @param logIndex of the response; 0 if the outcome is unknown
   */
  public synchronized void mutated(MutateRequest request, long logIndex) {
    positions.mutated(request.getOperationsList(), logIndex);
    if (framed != null) {
      framed.mutated(request, logIndex);
    }
  }

  /** Later reads must reflect a log index, up to which other mounts have changed these inodes. */
  public synchronized void changed(List<Long> inodes, long logIndex) {
    positions.changedByOthers(inodes, logIndex);
    if (framed != null) {
      inodes.forEach(framed::changed);
    }
  }

  /** Keeps all bytes that a file had at a log index, unless it has changed since. */
  public synchronized void cacheContent(long inode, long logIndex, ByteString content) {
    if (positions.isCurrent(inode, logIndex)) {
      smallFiles.put(inode, positions.contentVersion(inode), content);
    }
  }

  /** Synchronized, so that nothing is prefetched for a new version with the old slices. */
  private synchronized long contentVersion(long inode) {
    return positions.contentVersion(inode);
  }

  /** Makes a unary call. Reads of metadata are tried at the nearest node first. */
  public <Q, A> A call(MethodDescriptor<Q, A> method, Q request, CallOptions options) {
    A response = route(method, request, options);
    if (request instanceof ReadDirectoryRequest list
        && response instanceof ReadDirectoryResponse page) {
      trees.listed(list.getInode(), list.getAfterName(), page.getEntriesList());
    } else if (request instanceof ReadSharedRequest list
        && response instanceof ReadSharedResponse page) {
      trees.listed(list.getInode(), list.getListAfter(), page.getEntriesList());
    }
    return response;
  }

  private <Q, A> A route(MethodDescriptor<Q, A> method, Q request, CallOptions options) {
    FieldDescriptor minIndex =
        request instanceof Message message
            ? message.getDescriptorForType().findFieldByName("min_index")
            : null;
    long index = minIndex != null && isOnlyWriter.getAsBoolean() ? positions.metadataIndex() : 0;
    if (minIndex != null && index != 0) {
      @SuppressWarnings("unchecked") // A message's builder builds the same type.
      Q near = (Q) ((Message) request).toBuilder().setField(minIndex, index).build();
      try {
        return transport.call(method, near, near(NEAR_READ_TIMEOUT));
      } catch (StatusRuntimeException e) {
        if (StatusMapper.of(e, false).code() == ErrorCode.NO_ENTRY) {
          throw e;
        }
        LOG.debug("{} failed at the nearest node", method.getBareMethodName(), e);
      }
    }
    return transport.call(method, request, options);
  }

  /**
   * Reads stored content into a buffer from its position to its limit, and advances the position.
   * After a failure the position is unchanged.
   *
   * @return the number of bytes; fewer than fit at the end of the file
   */
  public int read(long inode, long offset, ByteBuffer target) {
    ByteString cached = cachedContent(inode);
    TreeReadAhead.Run run =
        cached == null && offset == 0 && isOnlyWriter.getAsBoolean() ? trees.missed(inode) : null;
    if (run != null) {
      prefetch(run);
      cached = cachedContent(inode);
    }
    if (cached != null && isOnlyWriter.getAsBoolean()) {
      if (offset == 0) {
        trees.hit();
      }
      int start = (int) Math.min(offset, cached.size());
      int count = Math.min(cached.size() - start, target.remaining());
      cached.substring(start, start + count).copyTo(target);
      return count;
    }
    int length = readAhead.read(inode, offset, target);
    target.position(target.position() + length);
    return length;
  }

  private @Nullable ByteString cachedContent(long inode) {
    return smallFiles.isUsed() ? smallFiles.get(inode, contentVersion(inode)) : null;
  }

  /**
   * Caches the files of a run under the versions that they have before the request. The response
   * reflects every change up to those, and any later change outdates them.
   */
  private void prefetch(TreeReadAhead.Run run) {
    long index;
    long[] versions;
    synchronized (this) {
      index = positions.metadataIndex();
      versions = Arrays.stream(run.inodes).map(positions::contentVersion).toArray();
    }
    ReadDirectoryRequest request =
        ReadDirectoryRequest.newBuilder()
            .setSessionId(sessionId)
            .setInode(run.directory)
            .setAfterName(run.after)
            .setLimit(run.names)
            .setSmallFileBytes(TreeReadAhead.SMALL_FILE_BYTES)
            .setMinIndex(index)
            .build();
    READ_BYTES.acquireUninterruptibly(MAX_RANGE_BYTES);
    try {
      Map<Long, ByteString> contents =
          transport
              .call(VolumesGrpc.getReadDirectoryMethod(), request, near(NEAR_READ_TIMEOUT))
              .getContentsMap();
      for (int i = 0; i < versions.length; i++) {
        ByteString content = contents.get(run.inodes[i]);
        if (content != null) {
          smallFiles.put(run.inodes[i], versions[i], content);
        }
      }
    } catch (StatusRuntimeException e) {
      LOG.debug("failed to read ahead in directory {}", run.directory, e);
    } finally {
      READ_BYTES.release(MAX_RANGE_BYTES);
    }
  }

  private int fetch(long inode, long offset, ByteBuffer target) {
    if (framed != null && isOnlyWriter.getAsBoolean() && positions.contentIndex(inode) != 0) {
      int length = framed.read(inode, offset, target);
      if (length != NearestCalls.UNSERVED) {
        return length;
      }
    }
    int bytes = Math.min(target.remaining(), MAX_RANGE_BYTES);
    READ_BYTES.acquireUninterruptibly(bytes);
    try {
      return receive(inode, offset, target);
    } finally {
      READ_BYTES.release(bytes);
    }
  }

  private int receive(long inode, long offset, ByteBuffer target) {
    ReadFileRequest.Builder request =
        ReadFileRequest.newBuilder()
            .setSessionId(sessionId)
            .setInode(inode)
            .setOffset(offset)
            .setLength(target.remaining());
    long index = isOnlyWriter.getAsBoolean() ? positions.contentIndex(inode) : 0;
    if (index != 0 && target.remaining() <= MAX_RANGE_BYTES) {
      MethodDescriptor<ReadFileRequest, ReadFileResponse> method = VolumesGrpc.getReadRangeMethod();
      try {
        return ClientCalls.blockingUnaryCall(
            channel,
            method.toBuilder(method.getRequestMarshaller(), new RangeMarshaller(target)).build(),
            near(NEAR_READ_TIMEOUT),
            request.setMinIndex(index).build());
      } catch (StatusRuntimeException e) {
        LOG.debug("failed to read inode {} at the nearest node", inode, e);
      }
    }
    return stream(request.clearMinIndex().build(), target.duplicate());
  }

  private int stream(ReadFileRequest request, ByteBuffer target) {
    Iterator<ReadFileResponse> responses =
        ClientCalls.blockingServerStreamingCall(
            channel, VolumesGrpc.getReadFileMethod(), within(READ_TIMEOUT), request);
    int filled = 0;
    while (responses.hasNext()) {
      ByteString data = responses.next().getData();
      filled += data.size();
      if (data.size() > target.remaining()) {
        throw ErrorCode.INTERNAL.exception(
            "requested " + request.getLength() + " bytes and got " + filled);
      }
      data.copyTo(target);
    }
    return filled;
  }

  /**
   * Stores bytes as one extent, through the nearest node.
   *
   * @param content is not copied, and must not change afterwards
   */
  public WriteExtentResponse upload(List<ByteBuffer> content)
      throws StatusException, InterruptedException {
    WriteExtentResponse response =
        ExtentUpload.sendFrames(channel, within(UPLOAD_TIMEOUT), sessionId, content);
    if (response != null) {
      return response;
    }
    // Flow control keeps the rest of a large upload out of the buffers.
    int bytes =
        (int) Math.min(content.stream().mapToLong(ByteBuffer::remaining).sum(), MAX_RANGE_BYTES);
    UPLOAD_BYTES.acquire(bytes);
    try {
      return ExtentUpload.sendMessages(channel, near(UPLOAD_TIMEOUT), sessionId, content);
    } finally {
      UPLOAD_BYTES.release(bytes);
    }
  }

  private static CallOptions near(Duration timeout) {
    return within(timeout).withOption(NearestNode.WANTED, true);
  }

  private static CallOptions within(Duration timeout) {
    return CallOptions.DEFAULT.withDeadlineAfter(timeout);
  }
}
