package dev.trivet.cli.kv;

import com.google.protobuf.ByteString;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.KeyOptions;
import dev.trivet.cli.output.Output;
import dev.trivet.client.Query;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.DeleteRangeResponse;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.RangeResponse;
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
  private static final int PART_KEYS = 10_000;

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

  @Option(
      names = "--in-parts",
      description = "Delete a range of any size in several revisions, so not atomically.")
  private boolean isInParts;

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
    if (isInParts && isPreviousWanted) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--in-parts cannot be combined with --prev-kv");
    }
    DeleteRangeResponse done = isInParts && !keys.isOneKey() ? deleteInParts(keys) : delete(keys);
    output.show(() -> done, () -> List.of(Long.toString(done.getDeleted())), () -> print(done));
    if (done.getDeleted() == 0 && keys.isOneKey()) {
      throw ErrorCode.KEY_NOT_FOUND.exception("no key '" + key + "'");
    }
  }

  private DeleteRangeResponse delete(KeyOptions keys) {
    return client()
        .keys()
        .delete(
            DeleteRangeRequest.newBuilder()
                .setKey(keys.first())
                .setRangeEnd(keys.end())
                .setPrevKv(isPreviousWanted)
                .build());
  }

  private DeleteRangeResponse deleteInParts(KeyOptions keys) {
    long deleted = 0;
    int limit = PART_KEYS;
    ByteString first = keys.first();
    while (true) {
      RangeResponse part =
          client()
              .keys()
              .range(Query.range(first, keys.end()).keysOnly().withoutCount().limit(limit));
      ByteString end = part.getMore() ? part.getKvsList().getLast().getKey() : keys.end();
      DeleteRangeResponse done;
      try {
        done = delete(new KeyOptions(first, end));
      } catch (TrivetException e) {
        // The values are large. A part ends before the last key that was listed, so it needs two.
        limit /= 2;
        if (e.code() != ErrorCode.TOO_MANY_KEYS || limit < 2) {
          throw e;
        }
        continue;
      }
      deleted += done.getDeleted();
      if (!part.getMore()) {
        return done.toBuilder().setDeleted(deleted).build();
      }
      first = end;
    }
  }

  private void print(DeleteRangeResponse done) {
    output.line("deleted " + done.getDeleted());
    for (KeyValue before : done.getPrevKvsList()) {
      output.line(Output.text(before.getKey()) + "\t" + Output.text(before.getValue()));
    }
  }
}
