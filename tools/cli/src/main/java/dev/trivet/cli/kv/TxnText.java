package dev.trivet.cli.kv;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import dev.trivet.cli.options.LeaseIds;
import dev.trivet.client.Compares;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.Compare;
import dev.trivet.proto.etcd.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Transactions as text, in the form that etcdctl's {@code txn} reads: lines of compares, an empty
 * line, operations, an empty line, operations for the other case.
 */
public final class TxnText {
  private static final Pattern COMPARE =
      Pattern.compile(
          "\\s*(\\w+)\\s*\\(\\s*(" + Words.QUOTED + "|`[^`]*`|.+?)\\s*\\)\\s*(!=|=|<|>)\\s*(.+)",
          Pattern.DOTALL);

  /** As in etcdctl, only a line feed ends a line, and all white space at its ends is dropped. */
  private static final Splitter LINES = Splitter.on('\n').trimResults();

  private TxnText() {}

  public static TxnRequest parse(String text) {
    List<List<String>> parts = new ArrayList<>(List.of(new ArrayList<>()));
    for (String line : LINES.split(text)) {
      if (line.isEmpty()) {
        parts.add(new ArrayList<>());
      } else {
        parts.getLast().add(line);
      }
    }
    while (parts.size() > 3 && parts.getLast().isEmpty()) {
      parts.removeLast();
    }
    if (parts.size() > 3) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a transaction has 3 parts separated by blank lines, got " + parts.size());
    }
    while (parts.size() < 3) {
      parts.add(List.of());
    }
    return of(parts.get(0), parts.get(1), parts.get(2));
  }

  static TxnRequest of(List<String> compares, List<String> operations, List<String> others) {
    return TxnRequest.newBuilder()
        .addAllCompare(compares.stream().map(TxnText::compare).toList())
        .addAllSuccess(operations.stream().map(OperationText::parse).toList())
        .addAllFailure(others.stream().map(OperationText::parse).toList())
        .build();
  }

  private static Compare compare(String text) {
    Matcher matcher = COMPARE.matcher(text);
    if (!matcher.matches()) {
      throw wrong(text, "expected a comparison like mod(\"KEY\") = \"5\"");
    }
    ByteString key = operand(matcher.group(2));
    String sign = matcher.group(3);
    ByteString operand = operand(matcher.group(4).strip());
    String value = operand.toStringUtf8();
    return switch (matcher.group(1)) {
      case "mod", "m", "mod_revision" -> is(Compares.modRevision(key), sign, number(text, value));
      case "create", "c", "create_revision" ->
          is(Compares.createRevision(key), sign, number(text, value));
      case "version", "ver" -> is(Compares.version(key), sign, number(text, value));
      case "lease" -> is(Compares.lease(key), sign, LeaseIds.parse(value));
      case "value", "val" -> is(Compares.value(key), sign, operand);
      default -> throw wrong(text, "expected mod, create, version, lease or value");
    };
  }

  private static <T> Compare is(Compares.Of<T> side, String sign, T value) {
    return switch (sign) {
      case "=" -> side.equalTo(value);
      case "!=" -> side.notEqualTo(value);
      case "<" -> side.lessThan(value);
      default -> side.greaterThan(value);
    };
  }

  /** Only in a comparison does etcdctl take backticks for quotes. */
  private static ByteString operand(String text) {
    return text.matches("`[^`]*`")
        ? ByteString.copyFromUtf8(text.substring(1, text.length() - 1))
        : Words.one(text).bytes();
  }

  static long number(String text, String value) {
    try {
      return Long.parseLong(value);
    } catch (NumberFormatException _) {
      throw wrong(text, "expected a number, got '" + value + "'");
    }
  }

  static TrivetException wrong(String text, String allowed) {
    return ErrorCode.INVALID_ARGUMENT.exception("'" + text + "' cannot be read: " + allowed);
  }
}
