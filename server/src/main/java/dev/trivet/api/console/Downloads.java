package dev.trivet.api.console;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.trivet.api.gateway.GatewayMethod;
import dev.trivet.api.gateway.RequestDecoder;
import dev.trivet.api.gateway.ResponseEncoder;
import dev.trivet.api.port.http.HttpCall;
import dev.trivet.api.port.http.HttpListener;
import dev.trivet.api.port.http.HttpResponseStream;
import dev.trivet.api.s3.http.UriText;
import dev.trivet.proto.api.GetBlobRequest;
import dev.trivet.proto.api.GetBlobResponse;
import dev.trivet.proto.api.ReadFileRequest;
import dev.trivet.proto.api.ReadFileResponse;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/** Serves stored contents as attachments of an opaque type, so that no browser renders them. */
final class Downloads {
  private static final long UNKNOWN_SIZE = -1;

  private Downloads() {}

  /** Takes the query parameters {@code bucket}, {@code key} and, optionally, {@code version}. */
  static Endpoint objects(GatewayMethod getBlob) {
    return new Link(
        getBlob,
        query ->
            new Source(
                GetBlobRequest.newBuilder()
                    .setBucket(query.get("bucket"))
                    .setKey(query.get("key"))
                    .setVersionId(query.get("version"))
                    .build(),
                query.get("key")),
        message -> {
          GetBlobResponse response = (GetBlobResponse) message;
          return new Chunk(
              response.getData(),
              response.hasManifest() ? response.getManifest().getSizeBytes() : UNKNOWN_SIZE);
        });
  }

  /** Takes {@code volume} (or {@code VOLUME@SNAPSHOT}), {@code inode} and {@code name}. */
  static Endpoint files(GatewayMethod readFile) {
    return new Link(
        readFile,
        query ->
            new Source(
                ReadFileRequest.newBuilder()
                    .setVolume(query.get("volume"))
                    .setInode(query.getNumber("inode"))
                    .setLength(Long.MAX_VALUE)
                    .build(),
                query.get("name")),
        response -> new Chunk(((ReadFileResponse) response).getData(), UNKNOWN_SIZE));
  }

  /** The request of a download, and the path whose last segment names the saved file. */
  private record Source(Message request, String path) implements RequestDecoder<Message> {
    @Override
    public void add(ByteString piece) {}

    @Override
    public Message next() {
      return request;
    }
  }

  /** What one response contributes. The first one may know the total size. */
  private record Chunk(ByteString data, long totalBytes) {}

  private record Link(
      GatewayMethod method,
      Function<QueryParameters, Source> sources,
      Function<Message, Chunk> chunks)
      implements Endpoint {
    @Override
    public HttpListener begin(HttpCall call, Metadata credentials, HttpResponseStream http) {
      Source source = sources.apply(new QueryParameters(call));
      return method.start(
          credentials,
          source,
          ByteString.EMPTY,
          new Attachment(source.path(), chunks),
          http,
          Context.ROOT.withCancellation());
    }

    @Override
    public boolean isLink() {
      return true;
    }
  }

  private static final class Attachment implements ResponseEncoder {
    private final String fileName;
    private final Function<Message, Chunk> chunks;
    private long totalBytes = UNKNOWN_SIZE;
    private boolean isStarted;

    Attachment(String path, Function<Message, Chunk> chunks) {
      this.fileName = path.substring(path.lastIndexOf('/') + 1);
      this.chunks = chunks;
    }

    @Override
    public void message(HttpResponseStream http, Message response) {
      Chunk chunk = chunks.apply(response);
      totalBytes = Math.max(totalBytes, chunk.totalBytes());
      // Until the first bytes are read, a failure can still be reported as one.
      if (!chunk.data().isEmpty()) {
        if (!isStarted) {
          start(http);
        }
        http.piece(chunk.data());
      }
    }

    @Override
    public void close(HttpResponseStream http, Status status, Metadata trailers) {
      if (status.isOk()) {
        if (!isStarted) {
          totalBytes = 0;
          start(http);
        }
        http.end();
      } else if (isStarted) {
        http.abort();
      } else {
        http.whole(Replies.error(status, trailers));
      }
    }

    private void start(HttpResponseStream http) {
      isStarted = true;
      Map<String, String> headers = new HashMap<>();
      headers.put(
          "content-disposition", "attachment; filename*=UTF-8''" + UriText.encodePath(fileName));
      if (totalBytes != UNKNOWN_SIZE) {
        headers.put("content-length", Long.toString(totalBytes));
      }
      http.start("application/octet-stream", Replies.headers(headers));
    }
  }
}
