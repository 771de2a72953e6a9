package dev.trivet.state.objects;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.EvaluatedTags;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.store.Rows;
import java.security.MessageDigest;
import java.util.Map;
import java.util.TreeMap;

/**
 * Lets apply verify that an object still has the tags with which a command was authorized. A digest
 * keeps the command small. It is in the log, so its computation must never change.
 */
public final class TagDigests {
  private TagDigests() {}

  /** The digest of the tags that a version has now. */
  public static EvaluatedTags of(Rows rows, ObjectName name) {
    Manifest object = Versions.find(rows, name.getBucket(), name.getKey(), name.getVersionId());
    Map<String, String> tags = object == null ? Map.of() : new TreeMap<>(object.getTagsMap());
    MessageDigest digest = Digests.sha256();
    tags.forEach((key, value) ->
        digest.update((key.length() + ":" + key + value.length() + ":" + value).getBytes(UTF_8)));
    return EvaluatedTags.newBuilder()
        .setObject(name)
        .setDigest(ByteString.copyFrom(digest.digest()))
        .build();
  }

  /** Throws {@code PERMISSION_DENIED} if the version has other tags by now. */
  public static void requireUnchanged(Rows rows, EvaluatedTags evaluated) {
    if (!of(rows, evaluated.getObject()).getDigest().equals(evaluated.getDigest())) {
      throw ErrorCode.PERMISSION_DENIED.exception(
          "permission denied: the object's tags changed after the request was authorized");
    }
  }
}
