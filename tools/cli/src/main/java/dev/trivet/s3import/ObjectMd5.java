package dev.trivet.s3import;

import dev.trivet.client.BlobSource;
import dev.trivet.common.Digests;
import dev.trivet.proto.blobs.Part;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/**
 * Computes the MD5 of an object while its parts are uploaded in order, so that it need not be read
 * again. It gives up at a part that an earlier run has stored.
 */
final class ObjectMd5 {
  /** The digests of one reading of a part: of the object up to there, and of the part alone. */
  private record Reading(MessageDigest whole, MessageDigest part) {}

  /** Of the parts that have ended; null if that is unknown. */
  private @Nullable MessageDigest ended;

  private volatile @Nullable Reading last;

  ObjectMd5(boolean isWanted) {
    ended = isWanted ? Digests.md5() : null;
  }

  /** The next part's content. It may be opened again, as for a retry. */
  BlobSource observing(BlobSource content) {
    MessageDigest before = ended;
    if (before == null) {
      return content;
    }
    return () -> {
      Reading reading = new Reading(Digests.copy(before), Digests.md5());
      last = reading;
      return new DigestInputStream(
          new DigestInputStream(content.open(), reading.whole()), reading.part());
    };
  }

  void endPart(Part stored) {
    Reading reading = last;
    last = null;
    ended =
        reading != null && Digests.hex(reading.part()).equals(stored.getEtag())
            ? reading.whole()
            : null;
  }

  /** Whether the stored parts are known to have this MD5 together. */
  boolean matches(String md5) {
    return ended != null && Digests.hex(Digests.copy(ended)).equals(md5);
  }
}
