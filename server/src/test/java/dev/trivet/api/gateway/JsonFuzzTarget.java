package dev.trivet.api.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.TxnRequest;
import java.util.List;

/**
 * A Jazzer target. The count covers every value of the parser's tree, and a streamed body is
 * decoded or rejected as invalid, however it is split. The first byte is the size of each piece.
 */
public final class JsonFuzzTarget {
  /** Makes a text long enough to be counted. */
  private static final ByteString PADDING = ByteString.copyFromUtf8(" ".repeat(600));

  private JsonFuzzTarget() {}

  public static List<byte[]> seeds() {
    return List.of(
        """
        \t{"compare":[{"key":"a2V5","target":"VERSION","version":1}],"x":[null,-1e3,"\\"}"],
        "success":[{"requestTxn":{"failure":[{"request_put":{"key":"a2\\nV5"}}]}}]} {}
        """
            .getBytes(UTF_8),
        "\t{a:[,;'b'],/*]*/c=>{}}".getBytes(UTF_8));
  }

  public static void fuzzerTestOneInput(byte[] input) {
    if (input.length == 0) {
      return;
    }
    ByteString body = ByteString.copyFrom(input).substring(1);
    checkCount(body);
    JsonRequests.Sequence requests = new JsonRequests.Sequence(TxnRequest.getDefaultInstance());
    int step = 1 + Byte.toUnsignedInt(input[0]);
    try {
      for (int at = 0; at < body.size(); at += step) {
        requests.add(body.substring(at, Math.min(body.size(), at + step)));
        while (requests.next() != null) {
          // Decodes all that are complete.
        }
      }
      requests.requireNothingLeft();
      if (requests.heldBytes() != 0) {
        throw new AssertionError("memory is held after the last request");
      }
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.INVALID_ARGUMENT) {
        throw e;
      }
    }
  }

  private static void checkCount(ByteString body) {
    try {
      JsonElement tree = JsonParser.parseString(body.concat(PADDING).toStringUtf8());
      if (!tree.isJsonNull() && JsonCount.values(body.concat(PADDING)) < values(tree)) {
        throw new AssertionError("values were not counted");
      }
    } catch (JsonParseException _) {
      // It has no tree.
    }
  }

  private static int values(JsonElement json) {
    return 1
        + switch (json) {
          case JsonArray array -> array.asList().stream().mapToInt(JsonFuzzTarget::values).sum();
          case JsonObject object ->
              object.asMap().values().stream().mapToInt(JsonFuzzTarget::values).sum();
          default -> 0;
        };
  }
}
