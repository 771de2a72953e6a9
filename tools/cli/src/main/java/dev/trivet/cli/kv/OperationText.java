package dev.trivet.cli.kv;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import dev.trivet.cli.kv.Words.Word;
import dev.trivet.cli.options.KeyOptions;
import dev.trivet.cli.options.LeaseIds;
import dev.trivet.client.Operations;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RequestOp;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** One operation of a transaction: a put, get or del, with etcdctl's options. */
final class OperationText {
  // An option that takes a value ends with an equals sign.
  private static final List<String> PUT =
      options("--lease= --prev-kv --ignore-value --ignore-lease");
  private static final List<String> DELETE = options("--prefix --from-key --range --prev-kv");
  private static final List<String> GET =
      options(
          "--prefix --from-key --limit= --rev= --keys-only --count-only --order= --sort-by="
              + " --consistency= --min-create-rev= --max-create-rev= --min-mod-rev= --max-mod-rev=");

  private final String line;
  private final List<ByteString> arguments = new ArrayList<>();
  private final Map<String, String> options = new HashMap<>();

  private OperationText(String line, Iterator<Word> words, List<String> known) {
    this.line = line;
    while (words.hasNext()) {
      Word word = words.next();
      List<String> option = Splitter.on('=').limit(2).splitToList(word.text());
      String name = option.getFirst();
      boolean takesValue = known.contains(name + "=");
      if (word.text().equals("--") && !word.isQuoted()) {
        words.forEachRemaining(rest -> arguments.add(rest.bytes()));
      } else if (takesValue && option.size() == 1) {
        if (!words.hasNext()) {
          throw wrong(name + " needs a value");
        }
        options.put(name, words.next().text());
      } else if (takesValue || known.contains(name)) {
        options.put(name, option.size() == 1 ? "true" : option.getLast());
      } else if (name.startsWith("--") && !word.isQuoted()) {
        throw wrong("the accepted options are " + String.join(", ", known));
      } else {
        arguments.add(word.bytes());
      }
    }
  }

  static RequestOp parse(String line) {
    Iterator<Word> words = Words.of(line).iterator();
    return switch (words.hasNext() ? words.next().text() : "") {
      case "put" -> new OperationText(line, words, PUT).put();
      case "get" -> new OperationText(line, words, GET).get();
      case "del", "delete" -> new OperationText(line, words, DELETE).delete();
      default -> throw TxnText.wrong(line, "expected put, get or del");
    };
  }

  private RequestOp put() {
    boolean keepsValue = isSet("--ignore-value");
    if (arguments.size() != (keepsValue ? 1 : 2)) {
      throw wrong(
          keepsValue
              ? "put with --ignore-value needs only KEY"
              : "put needs KEY and VALUE; put quotes around a whole word that has spaces");
    }
    return Operations.put(
        PutRequest.newBuilder()
            .setKey(arguments.getFirst())
            .setValue(keepsValue ? ByteString.EMPTY : arguments.getLast())
            .setLease(LeaseIds.parse(options.getOrDefault("--lease", "0")))
            .setPrevKv(isSet("--prev-kv"))
            .setIgnoreValue(keepsValue)
            .setIgnoreLease(isSet("--ignore-lease"))
            .build());
  }

  private RequestOp get() {
    KeyOptions keys = keys();
    RangeRequest.Builder range =
        RangeRequest.newBuilder()
            .setKey(keys.first())
            .setRangeEnd(keys.end())
            .setLimit(number("--limit"))
            .setRevision(number("--rev"))
            .setKeysOnly(isSet("--keys-only"))
            .setCountOnly(isSet("--count-only"))
            .setSortOrderValue(choice("--order", "none", "ascend", "descend"))
            .setSortTargetValue(choice("--sort-by", "key", "version", "create", "modify", "value"))
            .setSerializable(choice("--consistency", "l", "s") == 1)
            .setMinCreateRevision(number("--min-create-rev"))
            .setMaxCreateRevision(number("--max-create-rev"))
            .setMinModRevision(number("--min-mod-rev"))
            .setMaxModRevision(number("--max-mod-rev"));
    return RequestOp.newBuilder().setRequestRange(range).build();
  }

  private RequestOp delete() {
    KeyOptions keys = keys();
    return Operations.delete(
        DeleteRangeRequest.newBuilder()
            .setKey(keys.first())
            .setRangeEnd(keys.end())
            .setPrevKv(isSet("--prev-kv"))
            .build());
  }

  private KeyOptions keys() {
    if (arguments.isEmpty() || arguments.size() > 2) {
      throw wrong("expected KEY [END]");
    }
    ByteString end = arguments.size() == 2 ? arguments.getLast() : ByteString.EMPTY;
    return KeyOptions.of(arguments.getFirst(), end, isSet("--prefix"), isSet("--from-key"));
  }

  private boolean isSet(String name) {
    return choice(name, "false", "true") == 1;
  }

  private long number(String name) {
    return TxnText.number(line, options.getOrDefault(name, "0"));
  }

  /** The index of an option's value, which for an enum of etcd is its number; 0 without one. */
  private int choice(String name, String... values) {
    int index =
        List.of(values).indexOf(options.getOrDefault(name, values[0]).toLowerCase(Locale.ROOT));
    if (index < 0) {
      throw wrong(name + " must be one of " + String.join(", ", values));
    }
    return index;
  }

  private TrivetException wrong(String allowed) {
    return TxnText.wrong(line, allowed);
  }

  private static List<String> options(String names) {
    return Splitter.on(' ').splitToList(names);
  }
}
