package dev.trivet.api.s3.policy;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One action to authorize.
 *
 * @param key empty for an action on the bucket itself
 * @param context the values of condition keys, by lower-case name; a tag is also there in its own
 *     case
 */
public record AccessRequest(
    S3Action action, String bucket, String key, Map<String, String> context) {
  /** Followed by the key of a tag that the object has. */
  public static final String EXISTING_TAG = "s3:ExistingObjectTag/";

  /** Followed by the key of a tag that the operation stores. */
  public static final String REQUEST_TAG = "s3:RequestObjectTag/";

  public static AccessRequest of(S3Action action, String bucket, String key) {
    return new AccessRequest(action, bucket, key, Map.of());
  }

  /** Adds the value of a condition key such as {@code s3:prefix}, unless the value is null. */
  public AccessRequest with(String conditionKey, @Nullable String value) {
    if (value == null) {
      return this;
    }
    Map<String, String> extended = new HashMap<>(context);
    extended.put(conditionKey.toLowerCase(Locale.ROOT), value);
    return new AccessRequest(action, bucket, key, extended);
  }

  /** Adds a condition key for each tag, such as {@code s3:ExistingObjectTag/color}. */
  public AccessRequest withTags(String prefix, Map<String, String> tags) {
    Map<String, String> extended = new HashMap<>(context);
    for (Map.Entry<String, String> tag : new TreeMap<>(tags).entrySet()) {
      extended.put((prefix + tag.getKey()).toLowerCase(Locale.ROOT), tag.getValue());
      extended.put(prefix + tag.getKey(), tag.getValue());
    }
    return new AccessRequest(action, bucket, key, extended);
  }

  /** Another action on the same resource, with the same context. */
  public AccessRequest withAction(S3Action other) {
    return new AccessRequest(other, bucket, key, context);
  }

  /**
   * The value of a condition key, whose case is ignored. But of two tags whose keys differ only in
   * case, the one that is spelled like the condition key counts, so that the other cannot hide it.
   */
  @Nullable String valueOf(String conditionKey) {
    for (String prefix : List.of(EXISTING_TAG, REQUEST_TAG)) {
      if (conditionKey.regionMatches(true, 0, prefix, 0, prefix.length())) {
        String exact = context.get(prefix + conditionKey.substring(prefix.length()));
        if (exact != null) {
          return exact;
        }
      }
    }
    return context.get(conditionKey.toLowerCase(Locale.ROOT));
  }

  /** The resource's ARN without {@code arn:aws:s3:::}. */
  String resource() {
    return key.isEmpty() ? bucket : bucket + "/" + key;
  }
}
