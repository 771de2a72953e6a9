package dev.trivet.cli.options;

import com.google.protobuf.ByteString;
import dev.trivet.client.Prefixes;
import dev.trivet.errors.ErrorCode;

/** The options that select a key or a range of keys. */
public record KeyOptions(ByteString first, ByteString end) {
  /**
   * The selected keys.
   *
   * @param rangeEnd empty: none
   */
  public static KeyOptions of(String key, String rangeEnd, boolean isPrefix, boolean isFromKey) {
    return of(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(rangeEnd), isPrefix, isFromKey);
  }

  /** The same for keys that need not be text. */
  public static KeyOptions of(
      ByteString first, ByteString rangeEnd, boolean isPrefix, boolean isFromKey) {
    int ways = (rangeEnd.isEmpty() ? 0 : 1) + (isPrefix ? 1 : 0) + (isFromKey ? 1 : 0);
    if (ways > 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "specify only one of RANGE_END, --prefix and --from-key, got " + ways);
    }
    if (isPrefix) {
      return new KeyOptions(Prefixes.first(first), Prefixes.end(first));
    }
    if (isFromKey) {
      return new KeyOptions(Prefixes.first(first), ByteString.copyFrom(new byte[1]));
    }
    return new KeyOptions(first, rangeEnd);
  }

  public boolean isOneKey() {
    return end.isEmpty();
  }
}
