package dev.trivet.api.s3.buckets;

import static java.util.Objects.requireNonNullElse;

import com.google.protobuf.ByteString;
import dev.trivet.api.s3.call.Tags;
import dev.trivet.api.s3.errors.S3Exception;
import dev.trivet.api.s3.policy.BucketPolicy;
import dev.trivet.api.s3.policy.MalformedPolicyException;
import dev.trivet.api.s3.xml.XmlElement;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.BucketConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the bucket configurations of another S3 server. A policy is taken entirely or not at all,
 * because a missing statement could grant access. A lifecycle rule with an unknown element is left
 * out, because without that element it could delete more.
 */
public final class ImportedConfigs {
  private static final int MAX_RULES = 1_000;

  private ImportedConfigs() {}

  /**
   * Returns the configuration to store, or null if nothing is left of it.
   *
   * @param omitted receives a description of each part that is left out
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if the document is rejected
   */
  public static @Nullable BucketConfig read(
      String bucket, BucketConfig.Kind kind, ByteString document, Consumer<String> omitted) {
    byte[] bytes = document.toByteArray();
    try {
      return switch (kind) {
        case POLICY -> {
          var _ = BucketPolicy.parse(document, bucket);
          yield of(document);
        }
        case CORS -> {
          XmlElement rules = XmlElement.parse(bytes, CorsRule.ROOT);
          yield rules.children().isEmpty() ? null : of(CorsRule.write(CorsRule.read(rules)));
        }
        case TAGS -> {
          Map<String, String> tags =
              Tags.fromXml(XmlElement.parse(bytes, "Tagging"), Tags.MAX_OF_BUCKET);
          yield tags.isEmpty() ? null : of(Tags.toXml(tags).finish());
        }
        case LIFECYCLE ->
            lifecycle(
                XmlElement.parse(bytes, "LifecycleConfiguration", "BucketLifecycleConfiguration"),
                omitted);
        case PUBLIC_ACCESS_BLOCK, NOTIFICATION, KIND_UNSPECIFIED, UNRECOGNIZED ->
            throw ErrorCode.INVALID_ARGUMENT.exception(
                "a configuration of kind " + kind + " cannot be imported");
      };
    } catch (S3Exception | MalformedPolicyException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(String.valueOf(e.getMessage()), e);
    }
  }

  /** Whether a stored policy allows something to anonymous callers. */
  public static boolean isPublic(String bucket, BucketConfig policy) {
    try {
      return BucketPolicy.parse(policy.getDocument().toStringUtf8(), bucket).isPublic();
    } catch (MalformedPolicyException _) {
      return false; // Such a policy denies everything.
    }
  }

  private static @Nullable BucketConfig lifecycle(XmlElement root, Consumer<String> omitted) {
    if (root.all("Rule").size() > MAX_RULES) {
      throw XmlElement.malformed("a lifecycle configuration has at most " + MAX_RULES + " rules");
    }
    List<XmlElement> kept = new ArrayList<>();
    for (XmlElement rule : root.all("Rule")) {
      String name = "lifecycle rule '" + requireNonNullElse(rule.textOf("ID"), "") + "'";
      XmlElement rest =
          with(
              rule,
              rule.children().stream()
                  .filter(child -> !child.name().endsWith("Transition"))
                  .toList());
      if (!rest.equals(rule)) {
        omitted.accept("the transitions of " + name);
      }
      try {
        var _ = LifecycleXml.read(with(root, List.of(rest)));
        kept.add(rest);
      } catch (S3Exception e) {
        omitted.accept(name + ": " + e.getMessage());
      }
    }
    return kept.isEmpty() ? null : LifecycleXml.read(with(root, kept));
  }

  private static XmlElement with(XmlElement element, List<XmlElement> children) {
    return new XmlElement(element.name(), element.text(), children);
  }

  private static BucketConfig of(ByteString document) {
    return BucketConfig.newBuilder().setDocument(document).build();
  }
}
