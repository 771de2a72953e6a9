package dev.trivet.cli.kv;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.KeyOptions;
import dev.trivet.cli.output.Output;
import dev.trivet.client.Query;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.RangeRequest.SortOrder;
import dev.trivet.proto.etcd.RangeRequest.SortTarget;
import dev.trivet.proto.etcd.RangeResponse;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "get",
    description = "Print the value of a key, or a range of keys.",
    footer = {
      "Exits with 3 if the key does not exist. -o value prints only the values.",
      "Example: trivet get app/ --prefix --keys-only"
    })
public final class GetCommand extends ClientAction {
  private static final int PAGE = 1_000;

  @Parameters(paramLabel = "KEY", index = "0", description = "The key.")
  private String key = "";

  @Parameters(
      paramLabel = "RANGE_END",
      index = "1",
      arity = "0..1",
      defaultValue = "",
      description = "Print the keys from KEY up to, but not including, this key.")
  private String rangeEnd = "";

  @Option(names = "--prefix", description = "Print all keys that start with KEY.")
  private boolean isPrefix;

  @Option(names = "--from-key", description = "Print KEY and all keys after it.")
  private boolean isFromKey;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description =
          "Maximum number of keys; 0 prints all, with one message for each in JSON (default: all).")
  private @Nullable Integer limit;

  @Option(
      names = "--rev",
      paramLabel = "REVISION",
      description = "Read at this revision; 0 means the current one.")
  private long revision;

  @Option(names = "--keys-only", description = "Print keys without their values.")
  private boolean isKeysOnly;

  @Option(names = "--count-only", description = "Print only the number of keys.")
  private boolean isCountOnly;

  @Option(
      names = "--serializable",
      description = "Read one node's local state, which may be stale.")
  private boolean isSerializable;

  @Option(
      names = "--sort-by",
      paramLabel = "FIELD",
      defaultValue = "KEY",
      description = "Sort by: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
  private Target target = Target.KEY;

  @Option(names = "--reverse", description = "Sort in descending order.")
  private boolean isReverse;

  private enum Target {
    KEY,
    VERSION,
    CREATE,
    MOD,
    VALUE
  }

  @Override
  protected void run() {
    if (limit != null && limit < 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception("limit is " + limit + "; it must be at least 0");
    }
    KeyOptions keys = KeyOptions.of(key, rangeEnd, isPrefix, isFromKey);
    TrivetClient client = client();
    // Only the order of keys can be read in pages.
    boolean isPaged = limit == null ? !output.isJson() && target == Target.KEY : limit == 0;
    if (isPaged && !keys.isOneKey() && !isCountOnly) {
      printAll(client.keys().list(query(keys), PAGE));
      return;
    }
    RangeResponse found = client.keys().range(query(keys).limit(limit == null ? 0 : limit));
    output.show(
        () -> found,
        () ->
            isCountOnly
                ? List.of(Long.toString(found.getCount()))
                : found.getKvsList().stream().map(this::valueOf).toList(),
        () -> print(found, keys.isOneKey()));
    if (found.getMore() && !output.isJson()) {
      output.hint("(more keys follow; see --limit)");
    }
    long count = isCountOnly ? found.getCount() : found.getKvsCount();
    if (count == 0 && keys.isOneKey()) {
      throw ErrorCode.KEY_NOT_FOUND.exception("no key '" + key + "'");
    }
  }

  private Query query(KeyOptions keys) {
    Query query = keys.isOneKey() ? Query.key(keys.first()) : Query.range(keys.first(), keys.end());
    query = query.revision(revision);
    query = isKeysOnly ? query.keysOnly() : query;
    query = isCountOnly ? query.countOnly() : query.withoutCount();
    query = isSerializable ? query.serializable() : query;
    boolean isInOrder = target == Target.KEY && !isReverse;
    return isInOrder
        ? query
        : query.sortedBy(
            SortTarget.valueOf(target.name()), isReverse ? SortOrder.DESCEND : SortOrder.ASCEND);
  }

  /** One by one, as they come: there may be more than memory has room for. */
  private void printAll(Iterator<KeyValue> keys) {
    while (keys.hasNext()) {
      KeyValue pair = keys.next();
      output.show(() -> pair, () -> List.of(valueOf(pair)), () -> output.line(row(pair)));
    }
  }

  private void print(RangeResponse found, boolean isOneKey) {
    if (isCountOnly) {
      output.line(Long.toString(found.getCount()));
    }
    for (KeyValue pair : found.getKvsList()) {
      output.line(isOneKey ? valueOf(pair) : row(pair));
    }
  }

  private String row(KeyValue pair) {
    String name = Output.text(pair.getKey());
    return isKeysOnly ? name : name + "\t" + Output.text(pair.getValue());
  }

  private String valueOf(KeyValue pair) {
    return Output.text(isKeysOnly ? pair.getKey() : pair.getValue());
  }
}
