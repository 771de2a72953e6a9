package dev.trivet.api.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.trivet.api.port.http.HttpReply;
import dev.trivet.api.port.http.HttpResponseStream;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Responses in the format of etcd's gateway. */
sealed interface JsonReply extends ResponseEncoder {
  /** A single response, or an error instead. */
  final class Single implements JsonReply {
    private @Nullable ByteString message;

    @Override
    public void message(HttpResponseStream httpResponseStream, Message response) {
      message = JsonText.print(response);
    }

    @Override
    public void close(HttpResponseStream httpResponseStream, Status status, Metadata trailers) {
      if (status.isOk() && message != null) {
        httpResponseStream.whole(HttpReply.json(200, message));
        return;
      }
      Status error =
          status.isOk() ? JsonErrors.internal("the call ended without a response") : status;
      httpResponseStream.whole(JsonErrors.of(error.getCode(), JsonErrors.message(error)));
    }
  }

  /** One line per response, sent immediately. An error is the last line. */
  final class Lines implements JsonReply {
    private static final ByteString RESULT = ByteString.copyFromUtf8("{\"result\":");
    private static final ByteString RESULT_END = ByteString.copyFromUtf8("}\n");

    private boolean isStarted;

    @Override
    public void message(HttpResponseStream httpResponseStream, Message response) {
      ByteString json = JsonText.print(response);
      start(httpResponseStream);
      httpResponseStream.piece(RESULT.concat(json).concat(RESULT_END));
    }

    @Override
    public void close(HttpResponseStream httpResponseStream, Status status, Metadata trailers) {
      if (status.isOk()) {
        start(httpResponseStream);
        httpResponseStream.end();
        return;
      }
      String line = JsonErrors.line(status) + "\n";
      if (isStarted) {
        httpResponseStream.piece(ByteString.copyFromUtf8(line));
        httpResponseStream.end();
      } else {
        httpResponseStream.whole(HttpReply.json(JsonErrors.httpStatus(status.getCode()), line));
      }
    }

    private void start(HttpResponseStream httpResponseStream) {
      if (!isStarted) {
        isStarted = true;
        httpResponseStream.start("application/json", Map.of());
      }
    }
  }
}
