package dev.trivet.backup;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.trivet.common.ServedLevel;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.ClusterStatusRequest;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.backup.BackupHead;
import dev.trivet.proto.backup.BackupPart;
import dev.trivet.proto.backup.BackupsGrpc;
import dev.trivet.proto.backup.ExportedChunk;
import dev.trivet.proto.backup.ExtentBytes;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.JobExtents;
import dev.trivet.proto.backup.ListHistoryRequest;
import dev.trivet.proto.backup.ListHistoryResponse;
import dev.trivet.proto.backup.ReadExtentRequest;
import dev.trivet.proto.backup.ReadRowsRequest;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.RestoreStep;
import dev.trivet.proto.backup.RestoredBytes;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.backup.RunUpdate;
import dev.trivet.proto.backup.RunUpdated;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.snapshot.SnapshotEnd;
import dev.trivet.proto.snapshot.SnapshotHead;
import dev.trivet.proto.snapshot.SnapshotRows;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * A stand-in for a node with one bucket, whose extents are numbered and computed on demand. It
 * compares what a restore sends with them.
 */
final class GeneratedNode extends BackupsGrpc.BackupsImplBase implements AutoCloseable {
  static final String BUCKET = "photos";

  private static final int NUMBERS_PER_CHUNK = 100;

  volatile int count;
  volatile int extentBytes = 100;
  volatile IntPredicate exists = _ -> true;
  volatile boolean isCompressible;

  /** The offsets at which the rows' slices end in each extent; none for no such rows. */
  volatile List<Integer> sliceEnds = List.of();

  /** Part of the extents' ids, so a new one is like a move of all data by the cleaner. */
  volatile int generation;

  /** The extents that a restore is asked for. */
  volatile IntPredicate isMissing = _ -> true;

  final AtomicInteger reads = new AtomicInteger();
  final AtomicInteger restoredChunks = new AtomicInteger();

  @GuardedBy("this") private final BitSet restored = new BitSet();

  private final AtomicLong clock = new AtomicLong();
  private final Server server;

  GeneratedNode() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0))
            .permitKeepAliveTime(1, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .directExecutor()
            .addService(this)
            .addService(
                new AdminGrpc.AdminImplBase() {
                  @Override
                  public void status(
                      ClusterStatusRequest request, StreamObserver<ClusterStatusResponse> to) {
                    reply(
                        to,
                        ClusterStatusResponse.newBuilder()
                            .setFeatureLevel(ServedLevel.LOWEST)
                            .build());
                  }
                })
            .build()
            .start();
  }

  String endpoint() {
    return "127.0.0.1:" + server.getPort();
  }

  /** How many extents have arrived intact since the last call. */
  synchronized int takeRestored() {
    int intact = restored.cardinality();
    restored.clear();
    return intact;
  }

  private synchronized void addRestored(int number) {
    restored.set(number);
  }

  ExtentSize extent(int number) {
    byte[] id =
        ByteBuffer.allocate(16)
            .putLong(number * 0x9E3779B97F4A7C15L)
            .putInt(generation)
            .putInt(number)
            .array();
    return ExtentSize.newBuilder().setId(ByteString.copyFrom(id)).setSizeBytes(extentBytes).build();
  }

  ByteString content(int number) {
    byte[] random = new byte[isCompressible ? 8 : extentBytes];
    new Random(number).nextBytes(random);
    return ByteString.copyFrom(Arrays.copyOf(random, extentBytes));
  }

  private static int numberOf(ByteString id) {
    return id.substring(12).asReadOnlyByteBuffer().getInt();
  }

  @Override
  public void readRows(ReadRowsRequest request, StreamObserver<BackupPart> to) {
    to.onNext(
        BackupPart.newBuilder()
            .setHead(
                BackupHead.newBuilder()
                    .setKeys(SnapshotHead.newBuilder().setTakenMillis(clock.addAndGet(1000))))
            .build());
    to.onNext(
        BackupPart.newBuilder()
            .setSection(Section.newBuilder().setKind(Section.Kind.BUCKET).setName(BUCKET))
            .build());
    int step = Math.max(NUMBERS_PER_CHUNK, count / 200);
    for (int first = 0; first < count; first += step) {
      RowChunk.Builder rows = RowChunk.newBuilder();
      rows.addTablesBuilder().setTable("rows from " + first);
      ExportedChunk.Builder chunk = ExportedChunk.newBuilder();
      IntStream.range(first, Math.min(count, first + step))
          .filter(exists)
          .mapToObj(this::extent)
          .forEach(chunk::addExtents);
      if (!sliceEnds.isEmpty()) {
        SnapshotRows.Builder slices = rows.addTablesBuilder().setTable("slice");
        chunk.getExtentsList().forEach(extent -> addSlices(extent, slices));
      }
      to.onNext(
          BackupPart.newBuilder().setChunk(chunk.setRows(rows.build().toByteString())).build());
    }
    reply(to, BackupPart.newBuilder().setEnd(SnapshotEnd.getDefaultInstance()).build());
  }

  private void addSlices(ExtentSize extent, SnapshotRows.Builder table) {
    int offset = 0;
    for (int end : sliceEnds) {
      Slice.Builder slice = Slice.newBuilder().setLength(end - offset);
      slice.getExtentBuilder().setExtentId(extent.getId()).setOffset(offset);
      table.addRowsBuilder().setKey(extent.getId()).setValue(slice.build().toByteString());
      offset = end;
    }
  }

  @Override
  public void readExtent(ReadExtentRequest request, StreamObserver<ExtentBytes> to) {
    reads.incrementAndGet();
    ByteString content = content(numberOf(request.getId()));
    int end = (int) (request.getOffset() + request.getLength());
    for (int at = (int) request.getOffset(); at < end; at += 1 << 20) {
      to.onNext(
          ExtentBytes.newBuilder()
              .setData(content.substring(at, Math.min(end, at + (1 << 20))))
              .build());
    }
    to.onCompleted();
  }

  @Override
  public void updateRun(RunUpdate request, StreamObserver<RunUpdated> to) {
    reply(to, RunUpdated.getDefaultInstance());
  }

  @Override
  public void listHistory(ListHistoryRequest request, StreamObserver<ListHistoryResponse> to) {
    reply(to, ListHistoryResponse.getDefaultInstance());
  }

  @Override
  public void restore(RestoreStep request, StreamObserver<RestoreJob> to) {
    restoredChunks.addAndGet(request.getChunk().getRows().getTablesCount());
    reply(to, RestoreJob.newBuilder().setId(1).build());
  }

  @Override
  public void findMissing(JobExtents request, StreamObserver<JobExtents> to) {
    reply(
        to,
        JobExtents.newBuilder()
            .addAllSourceIds(
                request.getSourceIdsList().stream()
                    .filter(id -> isMissing.test(numberOf(id)))
                    .toList())
            .build());
  }

  @Override
  public StreamObserver<RestoredBytes> writeExtent(StreamObserver<RestoreJob> to) {
    List<RestoredBytes> messages = new ArrayList<>();
    return new StreamObserver<>() {
      @Override
      public void onNext(RestoredBytes message) {
        messages.add(message);
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {
        int number = numberOf(messages.getFirst().getSource().getId());
        if (ByteString.copyFrom(messages.stream().map(RestoredBytes::getData).toList())
            .equals(content(number))) {
          addRestored(number);
        }
        reply(to, RestoreJob.newBuilder().setId(1).build());
      }
    };
  }

  private static <T> void reply(StreamObserver<T> to, T message) {
    to.onNext(message);
    to.onCompleted();
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
