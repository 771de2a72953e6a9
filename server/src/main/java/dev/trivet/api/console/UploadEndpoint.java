package dev.trivet.api.console;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.trivet.api.gateway.GatewayMethod;
import dev.trivet.api.gateway.RequestDecoder;
import dev.trivet.api.port.http.HttpCall;
import dev.trivet.api.port.http.HttpListener;
import dev.trivet.api.port.http.HttpResponseStream;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.api.PutBlobRequest;
import dev.trivet.proto.blobs.Precondition;
import io.grpc.Context;
import io.grpc.Metadata;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Streams a request's body into PutBlob. The query names the bucket and key, and has {@code
 * replace} if the object may exist.
 */
record UploadEndpoint(GatewayMethod putBlob) implements Endpoint {
  @Override
  public HttpListener begin(HttpCall call, Metadata credentials, HttpResponseStream http) {
    QueryParameters query = new QueryParameters(call);
    PutBlobHeader header =
        PutBlobHeader.newBuilder()
            .setBucket(query.get("bucket"))
            .setKey(query.get("key"))
            .setContentType(call.headers().getOrDefault("content-type", ""))
            .setPrecondition(
                Precondition.newBuilder().setMustBeAbsent(query.get("replace").isEmpty()))
            .build();
    return putBlob.start(
        credentials,
        new Requests(header),
        ByteString.EMPTY,
        new Replies.Unary(Replies::json),
        http,
        Context.ROOT.withCancellation());
  }

  @Override
  public boolean isBodyInPieces() {
    return true;
  }

  /** The next piece is read only when the queue is empty. */
  private static final class Requests implements RequestDecoder<Message> {
    private final Queue<PutBlobRequest> queue = new ArrayDeque<>();

    Requests(PutBlobHeader header) {
      queue.add(PutBlobRequest.newBuilder().setHeader(header).build());
    }

    @Override
    public void add(ByteString piece) {
      queue.add(PutBlobRequest.newBuilder().setData(piece).build());
    }

    @Override
    public @Nullable Message next() {
      return queue.poll();
    }
  }
}
