package dev.trivet.cli.kv;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import dev.trivet.cli.options.ClientCall;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.ResponseOp;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.etcd.TxnResponse;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "txn",
    description = {
      "Run operations atomically, depending on comparisons.",
      "Without --when, --then and --else, reads etcdctl's format from standard input: comparisons,",
      "success operations and failure operations, one per line, with a blank line after each part."
    },
    footer = {
      "Comparisons: mod(\"KEY\") = \"5\" with mod, create, version, lease or value,"
          + " and =, !=, < or >.",
      "Operations: put KEY VALUE [--lease=ID]; get KEY [END] [--prefix]; del KEY [END] [--prefix].",
      "Exits with 3 if a comparison is false, after running the --else operations.",
      "Example: trivet txn --when 'create(\"a\") = \"0\"' --then 'put a 1' --else 'get a'"
    })
public final class TxnCommand extends ClientCall {
  private static final int LARGEST_BYTES = 4 << 20;

  @Option(names = "--when", paramLabel = "COMPARE", description = "A comparison; may be repeated.")
  private List<String> compares = List.of();

  @Option(
      names = "--then",
      paramLabel = "OPERATION",
      description = "An operation to run if all comparisons are true.")
  private List<String> operations = List.of();

  @Option(
      names = "--else",
      paramLabel = "OPERATION",
      description = "An operation to run otherwise.")
  private List<String> others = List.of();

  @Option(
      names = "--json",
      description = "Read the request from standard input, in the format of etcd's JSON gateway.")
  private boolean isJson;

  @Override
  public Integer call() throws IOException {
    TxnRequest request = request();
    TxnResponse done = client().keys().txn(request);
    List<String> rows = rows(done);
    output.show(
        () -> done,
        () -> rows,
        () -> {
          output.line(done.getSucceeded() ? "SUCCESS" : "FAILURE");
          rows.forEach(output::line);
        });
    return done.getSucceeded() ? 0 : ErrorCode.PRECONDITION_FAILED.exitCode();
  }

  private TxnRequest request() throws IOException {
    if (!compares.isEmpty() || !operations.isEmpty() || !others.isEmpty()) {
      return TxnText.of(compares, operations, others);
    }
    byte[] read = System.in.readNBytes(LARGEST_BYTES + 1);
    if (read.length > LARGEST_BYTES) {
      throw ErrorCode.REQUEST_TOO_LARGE.exception(
          "the transaction is over " + LARGEST_BYTES + " bytes");
    }
    String text;
    try {
      text = TextInput.decode(read);
    } catch (CharacterCodingException e) {
      throw new CommandFailure(
          ErrorCode.INVALID_ARGUMENT.exception("the transaction is not UTF-8 text", e),
          "save it as UTF-8, and write other bytes in double quotes, as in \"\\xe9\"");
    }
    if (!isJson) {
      return TxnText.parse(text);
    }
    TxnRequest.Builder request = TxnRequest.newBuilder();
    try {
      JsonFormat.parser().merge(text, request);
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception("invalid JSON transaction: " + e.getMessage(), e);
    }
    return request.build();
  }

  private static List<String> rows(TxnResponse response) {
    List<String> rows = new ArrayList<>();
    for (ResponseOp done : response.getResponsesList()) {
      switch (done.getResponseCase()) {
        case RESPONSE_PUT -> rows.add("OK");
        case RESPONSE_DELETE_RANGE ->
            rows.add(Long.toString(done.getResponseDeleteRange().getDeleted()));
        case RESPONSE_RANGE -> {
          for (KeyValue pair : done.getResponseRange().getKvsList()) {
            rows.add(Output.text(pair.getKey()) + "\t" + Output.text(pair.getValue()));
          }
        }
        case RESPONSE_TXN -> rows.addAll(rows(done.getResponseTxn()));
        case RESPONSE_NOT_SET -> rows.add("");
      }
    }
    return rows;
  }
}
