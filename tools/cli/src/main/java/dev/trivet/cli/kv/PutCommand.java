package dev.trivet.cli.kv;

import com.google.protobuf.ByteString;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.LeaseIds;
import dev.trivet.cli.output.Output;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.PutResponse;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "put",
    description = "Set a key. The value '-' is read from standard input.",
    footer = {
      "-o value prints the previous value with --prev-kv, and otherwise nothing.",
      "Example: trivet put greeting hello"
    })
public final class PutCommand extends ClientAction {

  @Parameters(paramLabel = "KEY", index = "0", description = "The key.")
  private String key = "";

  @Parameters(paramLabel = "VALUE", index = "1", description = "The value.")
  private String value = "";

  @Option(
      names = "--lease",
      paramLabel = "ID",
      defaultValue = "0",
      description =
          "Attach the key to this lease (hexadecimal), so that it is deleted when the lease expires.")
  private String lease = "0";

  @Option(names = "--prev-kv", description = "Print the previous value.")
  private boolean isPreviousWanted;

  @Option(names = "--ignore-value", description = "Keep the current value; pass an empty VALUE.")
  private boolean keepsValue;

  @Option(names = "--ignore-lease", description = "Keep the current lease.")
  private boolean keepsLease;

  @Override
  protected void run() throws IOException {
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(value())
            .setLease(LeaseIds.parse(lease))
            .setPrevKv(isPreviousWanted)
            .setIgnoreValue(keepsValue)
            .setIgnoreLease(keepsLease)
            .build();
    PutResponse done = client().keys().put(request);
    String revision = Long.toString(done.getHeader().getRevision());
    output.show(
        () -> done,
        () -> done.hasPrevKv() ? List.of(Output.text(done.getPrevKv().getValue())) : List.of(),
        () -> {
          output.line("revision " + revision);
          if (done.hasPrevKv()) {
            output.line("before\t" + Output.text(done.getPrevKv().getValue()));
          }
        });
  }

  private static final int LARGEST_VALUE_BYTES = 1536 << 10;

  private ByteString value() throws IOException {
    if (!value.equals("-")) {
      return ByteString.copyFromUtf8(value);
    }
    byte[] read = System.in.readNBytes(LARGEST_VALUE_BYTES + 1);
    if (read.length > LARGEST_VALUE_BYTES) {
      throw ErrorCode.REQUEST_TOO_LARGE.exception(
          "the value is over " + LARGEST_VALUE_BYTES + " bytes");
    }
    return ByteString.copyFrom(read);
  }
}
