package dev.trivet.cli.kv;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.KeyOptions;
import dev.trivet.cli.output.Output;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.DeleteRangeResponse;
import dev.trivet.proto.etcd.KeyValue;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "del",
    description = "Delete a key or a range of keys.",
    footer = {
      "Exits with 3 if the key does not exist. -o value prints the number of deleted keys.",
      "Example: trivet del app/ --prefix"
    })
public final class DelCommand extends ClientAction {

  @Parameters(paramLabel = "KEY", index = "0", description = "The key.")
  private String key = "";

  @Parameters(
      paramLabel = "RANGE_END",
      index = "1",
      arity = "0..1",
      defaultValue = "",
      description = "With --range: the first key that is kept.")
  private String rangeEnd = "";

  @Option(
      names = "--range",
      description = "Delete the keys from KEY up to, but not including, RANGE_END.")
  private boolean isRange;

  @Option(names = "--prefix", description = "Delete all keys that start with KEY.")
  private boolean isPrefix;

  @Option(names = "--from-key", description = "Delete KEY and all keys after it.")
  private boolean isFromKey;

  @Option(names = "--prev-kv", description = "Print the deleted keys and values.")
  private boolean isPreviousWanted;

  @Override
  protected void run() {
    if (isPrefix && key.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the prefix is empty: this would delete every key");
    }
    KeyOptions keys = KeyOptions.of(key, rangeEnd, isPrefix, isFromKey);
    if (isRange == rangeEnd.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          isRange
              ? "--range needs RANGE_END"
              : "two keys would be the ends of a range; add --range for that, or delete one key at a time");
    }
    DeleteRangeResponse done =
        client()
            .keys()
            .delete(
                DeleteRangeRequest.newBuilder()
                    .setKey(keys.first())
                    .setRangeEnd(keys.end())
                    .setPrevKv(isPreviousWanted)
                    .build());
    output.show(() -> done, () -> List.of(Long.toString(done.getDeleted())), () -> print(done));
    if (done.getDeleted() == 0 && keys.isOneKey()) {
      throw ErrorCode.KEY_NOT_FOUND.exception("no key '" + key + "'");
    }
  }

  private void print(DeleteRangeResponse done) {
    output.line("deleted " + done.getDeleted());
    for (KeyValue before : done.getPrevKvsList()) {
      output.line(Output.text(before.getKey()) + "\t" + Output.text(before.getValue()));
    }
  }
}
