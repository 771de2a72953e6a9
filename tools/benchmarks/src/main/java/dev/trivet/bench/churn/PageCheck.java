package dev.trivet.bench.churn;

import com.google.protobuf.ByteString;
import dev.trivet.bench.churn.Violation.Kind;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.RangeResponse;
import java.util.function.Consumer;

/**
 * Checks the pages of one list. Keys must increase strictly across pages, and none may be newer
 * than the list's revision. Each page's count must equal what the earlier pages left, which fails
 * if the pages are not all of one revision.
 */
final class PageCheck {
  private final Consumer<Violation> violations;
  private ByteString last = ByteString.EMPTY;
  private long revision;
  private long left;
  private boolean isBroken;

  /**
   * Creates the check for a new list.
   *
   * @param violations receives the list's first violation
   */
  PageCheck(Consumer<Violation> violations) {
    this.violations = violations;
  }

  void page(RangeResponse page) {
    if (revision == 0) {
      revision = page.getHeader().getRevision();
      left = page.getCount();
    }
    if (page.getCount() != left) {
      violated(
          "a page says that %d objects are left, the one before said %d"
              .formatted(page.getCount(), left));
    }
    for (KeyValue object : page.getKvsList()) {
      if (ByteString.unsignedLexicographicalComparator().compare(object.getKey(), last) <= 0) {
        violated("%s came after %s".formatted(object.getKey().toStringUtf8(), last.toStringUtf8()));
      }
      if (object.getModRevision() > revision) {
        violated("an object of revision %d is in it".formatted(object.getModRevision()));
      }
      last = object.getKey();
    }
    left -= page.getKvsCount();
    if (page.getMore() != left > 0) {
      violated("%d objects are left, but 'more' is %s".formatted(left, page.getMore()));
    }
  }

  /** The first page's revision, to request all later pages with; 0 before the first. */
  long revision() {
    return revision;
  }

  /** The first key that a next page may have. */
  ByteString next() {
    return last.concat(ByteString.copyFrom(new byte[1]));
  }

  private void violated(String what) {
    if (!isBroken) {
      isBroken = true;
      violations.accept(
          new Violation(Kind.TORN_LIST, "a list at revision " + revision + ": " + what));
    }
  }
}
