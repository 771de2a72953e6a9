package dev.trivet.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.CreateBucketRequest;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.GetBlobRequest;
import dev.trivet.proto.api.ListBucketsRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.api.PutBlobRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.api.WriteExtentRequest;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Write;
import io.grpc.Channel;
import io.grpc.StatusException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;

/** Writes blobs and files that each take one extent, through one node. */
final class StoredSamples {
  static final String BUCKET = "samples";

  private final Channel channel;

  StoredSamples(Channel channel) {
    this.channel = channel;
  }

  static ConditionFactory patiently() {
    return await()
        .atMost(Duration.ofMinutes(2))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(100))
        .ignoreExceptionsMatching(error -> error instanceof Exception);
  }

  /** Also waits until the cluster serves. */
  void createBucket() {
    var blobs = BlobsGrpc.newBlockingStub(channel);
    patiently()
        .until(() -> {
          if (blobs.listBuckets(ListBucketsRequest.getDefaultInstance()).getBucketsCount() > 0) {
            return true;
          }
          var _ = blobs.createBucket(CreateBucketRequest.newBuilder().setBucket(BUCKET).build());
          return false;
        });
  }

  void putBlob(String key) {
    patiently()
        .until(() -> {
          var call = BlobsGrpc.newBlockingV2Stub(channel).putBlob();
          PutBlobHeader header = PutBlobHeader.newBuilder().setBucket(BUCKET).setKey(key).build();
          var _ = call.write(PutBlobRequest.newBuilder().setHeader(header).build());
          var _ = call.write(PutBlobRequest.newBuilder().setData(content(key)).build());
          call.halfClose();
          return call.read() != null;
        });
  }

  /** Stores a blob, and returns its version. */
  long putVersion(String key) {
    putBlob(key);
    var parts =
        BlobsGrpc.newBlockingStub(channel)
            .getBlob(GetBlobRequest.newBuilder().setBucket(BUCKET).setKey(key).build());
    return Lists.newArrayList(parts).getFirst().getManifest().getVersion();
  }

  boolean hasBlob(String key) throws IOException {
    ByteString.Output read = ByteString.newOutput();
    var parts =
        BlobsGrpc.newBlockingStub(channel)
            .getBlob(GetBlobRequest.newBuilder().setBucket(BUCKET).setKey(key).build());
    while (parts.hasNext()) {
      parts.next().getData().writeTo(read);
    }
    return read.toByteString().equals(content(key));
  }

  /** Creates a volume with the file /dir/file, and returns the session, which stays open. */
  long putFile(String volume) throws StatusException, InterruptedException {
    var volumes = VolumesGrpc.newBlockingV2Stub(channel);
    var _ = volumes.createVolume(CreateVolumeRequest.newBuilder().setName(volume).build());
    long session =
        volumes
            .openSession(
                OpenSessionRequest.newBuilder().setVolume(volume).setTtlMillis(3_600_000).build())
            .getSession()
            .getSessionId();
    long file = make(session, make(session, 1, "dir", 040755), "file", 0100644);
    var call = volumes.writeExtent();
    var _ =
        call.write(
            WriteExtentRequest.newBuilder().setSessionId(session).setData(content(volume)).build());
    call.halfClose();
    WriteExtentResponse written = requireNonNull(call.read());
    long size = written.getExtent().getSizeBytes();
    Slice.Builder slice =
        Slice.newBuilder()
            .setLength(size)
            .setExtent(ExtentRange.newBuilder().setExtentId(written.getExtent().getId()));
    Write.Builder write =
        Write.newBuilder().setInode(file).setMinimumSizeBytes(size).addSlices(slice);
    var _ =
        volumes.mutate(
            MutateRequest.newBuilder()
                .setSessionId(session)
                .setUploadBeganMillis(written.getUploadBeganMillis())
                .addOperations(Operation.newBuilder().setWrite(write))
                .build());
    return session;
  }

  private long make(long session, long parent, String name, int mode) {
    MakeNode.Builder node =
        MakeNode.newBuilder()
            .setParent(parent)
            .setName(ByteString.copyFromUtf8(name))
            .setMode(mode);
    return VolumesGrpc.newBlockingStub(channel)
        .mutate(
            MutateRequest.newBuilder()
                .setSessionId(session)
                .addOperations(Operation.newBuilder().setMakeNode(node))
                .build())
        .getResults(0)
        .getAttributes()
        .getInode();
  }

  /** Waits until a node holds the extent of this blob or volume, and returns its file. */
  static Path extentFile(Path dataDirectory, String name) {
    String start = content(name).substring(0, 32).toString(ISO_8859_1);
    return patiently()
        .until(
            () -> {
              try (Stream<Path> files = Files.walk(dataDirectory.resolve(DataParts.EXTENTS))) {
                for (Path file : files.filter(f -> f.toString().endsWith(".extent")).toList()) {
                  if (Files.readString(file, ISO_8859_1).contains(start)) {
                    return file;
                  }
                }
              }
              throw new NoSuchFileException(name);
            },
            _ -> true);
  }

  private static ByteString content(String name) {
    byte[] bytes = new byte[200_000];
    new Random(name.hashCode()).nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }
}
