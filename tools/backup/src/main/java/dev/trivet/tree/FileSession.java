package dev.trivet.tree;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.session.ClientSession;
import dev.trivet.client.internal.session.ExtentUpload;
import dev.trivet.client.internal.session.SessionCalls;
import dev.trivet.client.internal.session.SessionClock;
import dev.trivet.client.internal.session.SessionGrant;
import dev.trivet.client.internal.session.SessionListener;
import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.client.internal.session.SessionTransport;
import dev.trivet.errors.Effect;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.posix.InodeRules;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.ReadDirectoryRequest;
import dev.trivet.proto.api.ReadDirectoryResponse;
import dev.trivet.proto.api.ReadFileRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Xattr;
import dev.trivet.proto.log.LeaseTerms;
import io.grpc.Channel;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A session on a volume or snapshot, without a mount. Calls block, are retried through a leader
 * change, and throw {@link TrivetException}. Reads are thread-safe, and mutations must follow each
 * other.
 */
public final class FileSession implements AutoCloseable {
  static final long ROOT = InodeRules.ROOT;

  static final Duration TTL = Duration.ofSeconds(30);

  private final Channel channel;
  private final ClientSession session;
  private final SessionCalls calls;

  private FileSession(Channel channel, SessionGrant grant) {
    SessionClock clock = grant.newClock(System::nanoTime, Duration.ZERO);
    SessionRetries retries =
        new SessionRetries(clock, SessionRetries.Mode.FAIL, SessionListener.NONE, System::nanoTime);
    this.channel = channel;
    this.session = new ClientSession(channel, grant, SessionTransport.of(channel), retries);
    this.calls = session.calls();
  }

  /**
   * Opens an exclusive session.
   *
   * @param purpose shown as the volume's holder
   */
  public static FileSession open(TrivetClient client, String volume, String purpose) {
    return open(client.channel(), volume, purpose);
  }

  /** As {@link #open}, with a lease that frees the volume soon after this process is killed. */
  static FileSession openWithLease(
      TrivetClient client, String volume, String purpose, Duration lease) {
    return open(
        client.channel(),
        request(volume, purpose).setLease(LeaseTerms.newBuilder().setMillis(lease.toMillis())));
  }

  /**
   * Opens one instant of a volume, which may be mounted, or a snapshot.
   *
   * @param source VOLUME or VOLUME@SNAPSHOT
   * @param flushes whether the volume's mounts first commit what they have buffered, which may take
   *     two seconds
   */
  public static FileSession openForReading(
      TrivetClient client, String source, String purpose, boolean flushes) {
    // Unlike a session's calls, this fails within the client's timeout if no node responds.
    var _ = client.cluster().requireSupported();
    return open(
        client.channel(),
        request(source.contains("@") ? source : source + "@now", purpose).setFlushes(flushes));
  }

  static FileSession open(Channel channel, String volume, String purpose) {
    return open(channel, request(volume, purpose));
  }

  private static OpenSessionRequest.Builder request(String volume, String purpose) {
    return SessionGrant.request(
        volume, purpose + ", process " + ProcessHandle.current().pid(), TTL);
  }

  private static FileSession open(Channel channel, OpenSessionRequest.Builder request) {
    SessionGrant grant;
    try {
      grant =
          SessionGrant.open(channel, request.build(), SessionRetries.PATIENCE, System::nanoTime);
    } catch (TrivetException e) {
      // No file has changed, and a session that was opened nonetheless expires.
      throw e.code().effect() == Effect.UNKNOWN
          ? ErrorCode.UNREACHABLE.exception("no node responded: " + e.getMessage(), e)
          : e;
    }
    FileSession files = new FileSession(channel, grant);
    files.session.start();
    return files;
  }

  Attributes attributes(long inode) {
    return calls.attributes(inode);
  }

  List<Xattr> xattrs(long inode) {
    return calls.xattrs(inode);
  }

  /** Null if there is no such name. */
  @Nullable Attributes lookup(long parent, ByteString name) {
    return calls.lookup(parent, name);
  }

  /**
   * A page of a directory.
   *
   * @param smallFileBytes files up to this size may come with their content
   */
  ReadDirectoryResponse list(long directory, ByteString afterName, int smallFileBytes) {
    ReadDirectoryRequest.Builder request =
        ReadDirectoryRequest.newBuilder().setSessionId(calls.sessionId()).setInode(directory);
    request.setAfterName(afterName).setSmallFileBytes(smallFileBytes);
    return calls.call(VolumesGrpc.getReadDirectoryMethod(), request.setLimit(256).build());
  }

  /** Whether the root directory has no names. */
  public boolean isEmpty() {
    return calls.list(ROOT, ByteString.EMPTY, 1).getEntriesCount() == 0;
  }

  /** The first hole, or the first data, at or after an offset; the file's size if there is none. */
  long seek(long inode, long offset, boolean hole) {
    return calls.seek(inode, offset, hole);
  }

  ByteString read(long inode, long offset, long length) {
    ReadFileRequest.Builder request = ReadFileRequest.newBuilder().setSessionId(calls.sessionId());
    request.setInode(inode).setOffset(offset).setLength(length);
    return calls.retry(
        "ReadFile",
        options -> {
          var responses =
              ClientCalls.blockingV2ServerStreamingCall(
                  channel, VolumesGrpc.getReadFileMethod(), options, request.build());
          ByteString bytes = ByteString.EMPTY;
          for (var next = responses.read(); next != null; next = responses.read()) {
            bytes = bytes.concat(next.getData());
          }
          return bytes;
        });
  }

  WriteExtentResponse upload(ByteString bytes) {
    return calls.retry(
        "WriteExtent",
        options ->
            ExtentUpload.send(
                channel, options, calls.sessionId(), bytes.asReadOnlyByteBufferList()));
  }

  MutateResponse mutate(List<Operation> operations, long uploadBeganMillis) {
    return calls.mutate(
        MutateRequest.newBuilder()
            .addAllOperations(operations)
            .setUploadBeganMillis(uploadBeganMillis));
  }

  @Override
  public void close() {
    session.close();
  }
}
