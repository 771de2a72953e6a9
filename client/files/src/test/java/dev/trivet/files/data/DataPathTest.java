package dev.trivet.files.data;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.client.SmallNode;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.api.AttributesResponse;
import dev.trivet.proto.api.LookupRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.ReadFileRequest;
import dev.trivet.proto.api.ReadFileResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Unlink;
import dev.trivet.proto.files.Write;
import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Which log index each read names, as a node sees it. */
final class DataPathTest {
  private static final ByteString CONTENT = ByteString.copyFromUtf8("content".repeat(10_000));

  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final SmallNode node = SmallNode.with(new Recorder());
  private final TrivetClient client = TrivetClient.connect(List.of(node.endpoint()));
  private volatile boolean isOnlyWriter = true;
  private volatile boolean failsRanges;
  private final DataPath data = new DataPath(client.channel(), 7, () -> isOnlyWriter);

  DataPathTest() throws IOException {}

  @AfterEach
  void close() {
    client.close();
    node.close();
  }

  @Test
  void aReadNamesTheLastChangeOfItsFileAndALookupTheLastChangeOfAll() {
    data.renewed(10);
    data.mutated(write(2), 11);
    data.mutated(mutation(Operation.newBuilder().setUnlink(Unlink.getDefaultInstance())), 12);

    read(2);
    read(3);
    lookup();
    data.renewed(13);
    read(2);

    assertThat(requests).containsExactly("range 11", "range 10", "lookup 12", "range 13");
  }

  @Test
  void aMutationWithoutAnIndexForcesBarriersUntilTheNextHasOne() {
    data.renewed(10);
    data.mutated(write(2), 0);
    data.renewed(11);

    read(2);
    lookup();
    data.mutated(write(3), 14);
    read(2);

    assertThat(requests).containsExactly("file 0", "lookup 0", "range 14");
  }

  @Test
  void aSessionWithoutAnIndexAndAnUncertainOneUseBarriers() {
    data.renewed(0);
    read(2);
    data.renewed(10);
    isOnlyWriter = false;
    read(2);
    lookup();

    assertThat(requests).containsExactly("file 0", "file 0", "lookup 0");
  }

  @Test
  void aFailedReadIsRepeatedWithABarrier() {
    data.renewed(10);
    failsRanges = true;

    read(2);

    assertThat(requests).containsExactly("range 10", "file 0");
  }

  private void read(long inode) {
    ByteBuffer target = ByteBuffer.allocateDirect(100_000).position(5);
    assertThat(data.read(inode, 0, target)).isEqualTo(CONTENT.size());
    assertThat(ByteString.copyFrom(target.flip().position(5))).isEqualTo(CONTENT);
  }

  private void lookup() {
    data.call(
        VolumesGrpc.getLookupMethod(), LookupRequest.getDefaultInstance(), CallOptions.DEFAULT);
  }

  private static MutateRequest write(long inode) {
    return mutation(Operation.newBuilder().setWrite(Write.newBuilder().setInode(inode)));
  }

  private static MutateRequest mutation(Operation.Builder operation) {
    return MutateRequest.newBuilder().addOperations(operation).build();
  }

  private final class Recorder extends VolumesGrpc.VolumesImplBase {
    @Override
    public void readRange(ReadFileRequest request, StreamObserver<ReadFileResponse> response) {
      requests.add("range " + request.getMinIndex());
      if (failsRanges) {
        response.onError(Status.UNAVAILABLE.asException());
      } else {
        respond(response, ReadFileResponse.newBuilder().setData(CONTENT).build());
      }
    }

    @Override
    public void readFile(ReadFileRequest request, StreamObserver<ReadFileResponse> response) {
      requests.add("file " + request.getMinIndex());
      respond(response, ReadFileResponse.newBuilder().setData(CONTENT).build());
    }

    @Override
    public void lookup(LookupRequest request, StreamObserver<AttributesResponse> response) {
      requests.add("lookup " + request.getMinIndex());
      respond(response, AttributesResponse.getDefaultInstance());
    }

    private static <A> void respond(StreamObserver<A> observer, A response) {
      observer.onNext(response);
      observer.onCompleted();
    }
  }
}
