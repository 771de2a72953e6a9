package dev.trivet.posix;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The limits of delegations, and the rejection that names a delegated inode. */
public final class DelegationRules {
  /** The most inodes in one offer or recall, and the most ranges in one return. */
  public static final int MAX_AT_ONCE = 1024;

  /** The text is part of the protocol, because a stored rejection has only a code and a text. */
  private static final String PREFIX = "another mount owns inode ";

  private static final Pattern REJECTION = Pattern.compile(PREFIX + "([0-9]+)");

  /** Part of the protocol too: it tells a recall from other causes of its error code. */
  private static final String NOT_RETURNED = "another mount has not returned the file yet";

  private DelegationRules() {}

  /** The failure of a read that has waited for a return for some time. It is to be repeated. */
  public static TrivetException notReturned() {
    return ErrorCode.TOO_MANY_REQUESTS.exception(NOT_RETURNED);
  }

  /** Whether a failure is from {@link #notReturned}. */
  public static boolean isNotReturned(TrivetException failure) {
    return failure.code() == ErrorCode.TOO_MANY_REQUESTS
        && String.valueOf(failure.getMessage()).contains(NOT_RETURNED);
  }

  /** The rejection of a request that needs another mount's inode. */
  public static TrivetException delegated(long inode) {
    return ErrorCode.INODE_DELEGATED.exception(PREFIX + Long.toUnsignedString(inode));
  }

  /** The inode that a rejection from {@link #delegated} names. */
  public static long delegatedInode(TrivetException rejection) {
    Matcher matcher = REJECTION.matcher(String.valueOf(rejection.getMessage()));
    if (!matcher.find()) {
      throw new IllegalArgumentException("the rejection names no delegated inode", rejection);
    }
    return Long.parseUnsignedLong(matcher.group(1));
  }
}
