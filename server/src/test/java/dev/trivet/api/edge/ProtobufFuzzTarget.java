package dev.trivet.api.edge;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.Compare;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.TxnRequest;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;

/**
 * A Jazzer target. The estimate of a transaction rejects only what the library rejects too, and
 * covers every object and unknown field that the library builds.
 */
public final class ProtobufFuzzTarget {
  private ProtobufFuzzTarget() {}

  public static List<byte[]> seeds() throws InvalidProtocolBufferException {
    TxnRequest.Builder inner =
        TxnRequest.parseFrom(new byte[] {0x78, 1, 0x73, 0x08, 1, 0x74}).toBuilder()
            .addCompare(Compare.newBuilder().setVersion(1))
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key"))));
    return List.of(
        inner.clone().addFailure(RequestOp.newBuilder().setRequestTxn(inner)).build().toByteArray(),
        // A number whose tenth byte says that another follows.
        HexFormat.of().parseHex("08f9fffffffffffffffff71010"));
  }

  public static void fuzzerTestOneInput(byte[] input) {
    int overhead;
    try {
      overhead =
          ProtobufOverhead.of(
              TxnRequest.getDescriptor(),
              Integer.MAX_VALUE,
              () -> CodedInputStream.newInstance(input));
    } catch (TrivetException _) {
      overhead = -1;
    }
    CodedInputStream in = CodedInputStream.newInstance(input);
    in.setRecursionLimit(ProtobufOverhead.MAX_DEPTH);
    try {
      TxnRequest request = TxnRequest.parseFrom(in);
      in.checkLastTagWas(0);
      if (overhead < leastOverhead(request)) {
        throw new AssertionError("an overhead of " + overhead + " for " + request);
      }
    } catch (IOException _) {
      // Rejected properly.
    }
  }

  private static int leastOverhead(Object value) {
    return switch (value) {
      case List<?> all -> all.stream().mapToInt(each -> 32 + leastOverhead(each)).sum();
      case Message message ->
          200 * message.getUnknownFields().asMap().size()
              + message.getAllFields().values().stream()
                  .mapToInt(ProtobufFuzzTarget::leastOverhead)
                  .sum();
      default -> 0;
    };
  }
}
