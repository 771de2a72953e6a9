package dev.trivet.state.objects;

import dev.trivet.errors.ErrorCode;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.blobs.Conditions;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Precondition;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Evaluates {@link Conditions}. Source: RFC 9110, section 13, and S3's conditional requests. */
public final class ObjectConditions {
  private ObjectConditions() {}

  /**
   * Requires the conditions to hold.
   *
   * @param object null if there is none
   * @throws dev.trivet.errors.TrivetException PRECONDITION_FAILED, or OBJECT_NOT_FOUND if {@code
   *     if_match} meets no object
   */
  public static void check(Conditions conditions, @Nullable Manifest object) {
    if (!hold(conditions, object)) {
      throw object == null && conditions.getIfMatchCount() > 0
          ? ErrorCode.OBJECT_NOT_FOUND.exception()
          : ErrorCode.PRECONDITION_FAILED.exception();
    }
  }

  public static boolean hold(Conditions wanted, @Nullable Manifest object) {
    boolean hasIfMatch = wanted.getIfMatchCount() > 0;
    if (object == null) {
      return !hasIfMatch
          && !wanted.hasVersionIs()
          && !wanted.hasSizeIs()
          && !wanted.hasModifiedAt();
    }
    long second = object.getModifiedMillis() / 1000;
    boolean isUnchanged =
        hasIfMatch
            ? matches(wanted.getIfMatchList(), object)
            : !wanted.hasUnmodifiedSince() || second <= wanted.getUnmodifiedSince();
    boolean isChanged =
        wanted.getIfNoneMatchCount() > 0
            ? !matches(wanted.getIfNoneMatchList(), object)
            : !wanted.hasModifiedSince() || second > wanted.getModifiedSince();
    return isUnchanged
        && isChanged
        && (!wanted.hasVersionIs() || wanted.getVersionIs() == object.getVersion())
        && (!wanted.hasSizeIs() || wanted.getSizeIs() == object.getSizeBytes())
        && (!wanted.hasModifiedAt() || wanted.getModifiedAt() == second);
  }

  /** The conditions that a precondition of the Blobs service stands for. */
  public static Conditions of(Precondition precondition) {
    Conditions.Builder conditions = Conditions.newBuilder();
    if (precondition.getMustBeAbsent()) {
      conditions.addIfNoneMatch("*");
    }
    if (precondition.hasVersionIs()) {
      conditions.setVersionIs(precondition.getVersionIs());
    }
    return conditions.build();
  }

  private static boolean matches(List<String> etags, Manifest object) {
    return etags.contains("*") || etags.contains(Manifests.etag(object));
  }

  /** The outcome of such conditions confirms a guess of the object's MD5, size or time. */
  public static boolean revealMoreThanExistence(Conditions conditions) {
    return Stream.concat(
                conditions.getIfMatchList().stream(), conditions.getIfNoneMatchList().stream())
            .anyMatch(etag -> !etag.equals("*"))
        || !conditions.toBuilder()
            .clearIfMatch()
            .clearIfNoneMatch()
            .build()
            .equals(Conditions.getDefaultInstance());
  }
}
