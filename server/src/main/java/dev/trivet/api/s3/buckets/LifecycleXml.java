package dev.trivet.api.s3.buckets;

import com.google.protobuf.ByteString;
import dev.trivet.api.s3.call.Tags;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.xml.XmlElement;
import dev.trivet.api.s3.xml.XmlWriter;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.LifecycleRule;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Translates between a {@code LifecycleConfiguration} document and stored rules. */
final class LifecycleXml {
  private static final int MAX_RULES = 1000;
  private static final int MAX_ID_CHARS = 255;

  /**
   * Starts the stored document if the rules came with {@code Prefix} instead of {@code Filter}.
   * Tools compare what they read with what they wrote, so the rules are returned in the same form.
   */
  private static final ByteString WITHOUT_FILTERS = ByteString.copyFromUtf8("without-filters");

  /** It has no effect without transitions, but Terraform waits until it reads its value back. */
  static final String MINIMUM_SIZE_HEADER = "x-amz-transition-default-minimum-object-size";

  private static final String DEFAULT_MINIMUM_SIZE = "all_storage_classes_128K";

  /** The header's only other value. It ends the stored document. */
  private static final String VARYING_MINIMUM_SIZE = "varies_by_storage_class";

  private LifecycleXml() {}

  static BucketConfig withMinimumSize(BucketConfig config, @Nullable String header) {
    if (header == null || header.isEmpty() || header.equals(DEFAULT_MINIMUM_SIZE)) {
      return config;
    }
    if (!header.equals(VARYING_MINIMUM_SIZE)) {
      throw S3Error.INVALID_ARGUMENT.exception(
          MINIMUM_SIZE_HEADER + " must be " + DEFAULT_MINIMUM_SIZE + " or " + VARYING_MINIMUM_SIZE);
    }
    return config.toBuilder()
        .setDocument(config.getDocument().concat(ByteString.copyFromUtf8(" " + header)))
        .build();
  }

  static String minimumSize(BucketConfig config) {
    return config.getDocument().toStringUtf8().endsWith(VARYING_MINIMUM_SIZE)
        ? VARYING_MINIMUM_SIZE
        : DEFAULT_MINIMUM_SIZE;
  }

  static BucketConfig read(XmlElement root) {
    List<XmlElement> rules = root.allowOnly("Rule").all("Rule");
    if (rules.isEmpty() || rules.size() > MAX_RULES) {
      throw XmlElement.malformed("a lifecycle configuration has 1 to " + MAX_RULES + " rules");
    }
    BucketConfig.Builder config = BucketConfig.newBuilder();
    Set<String> ids = new HashSet<>();
    for (XmlElement element : rules) {
      LifecycleRule rule = readRule(element);
      if (rule.getId().length() > MAX_ID_CHARS || !ids.add(rule.getId())) {
        throw S3Error.INVALID_ARGUMENT.exception(
            "A rule's ID must be unique and have at most " + MAX_ID_CHARS + " characters");
      }
      config.addRules(rule);
    }
    if (rules.stream().allMatch(rule -> rule.find("Filter") == null)) {
      config.setDocument(WITHOUT_FILTERS);
    }
    return config.build();
  }

  private static LifecycleRule readRule(XmlElement xml) {
    LifecycleRule.Builder rule = LifecycleRule.newBuilder();
    rule.setIsEnabled(
        switch (xml.require("Status").token()) {
          case "Enabled" -> true;
          case "Disabled" -> false;
          default -> throw XmlElement.malformed("Status must be Enabled or Disabled");
        });
    if (xml.find("Prefix") != null && xml.find("Filter") != null) {
      throw XmlElement.malformed("a rule has Prefix or Filter, not both");
    }
    boolean hasAction = false;
    for (XmlElement child : xml.children()) {
      switch (child.name()) {
        case "Status" -> {}
        case "ID" -> rule.setId(child.text());
        case "Prefix" -> rule.setPrefix(child.text());
        case "Filter" -> readFilter(child, rule);
        default -> {
          readAction(xml.all(child.name()).size() == 1, child, rule);
          hasAction = true;
        }
      }
    }
    if (!hasAction) {
      throw S3Error.INVALID_REQUEST.exception("A rule needs at least one action");
    }
    if (rule.getTagsCount() > 0
        && (rule.getExpireDeleteMarkers() || rule.getAbortUploadDays() > 0)) {
      throw S3Error.INVALID_REQUEST.exception(
          "Delete markers and uploads cannot be selected by tags");
    }
    return (rule.getId().isEmpty() ? rule.setId(UUID.randomUUID().toString()) : rule).build();
  }

  private static void readFilter(XmlElement filter, LifecycleRule.Builder rule) {
    XmlElement and = filter.find("And");
    if (and != null) {
      filter.allowOnly("And");
    }
    XmlElement terms =
        (and == null ? filter : and)
            .allowOnly("Prefix", "Tag", "ObjectSizeGreaterThan", "ObjectSizeLessThan");
    rule.setPrefix(Objects.requireNonNullElse(terms.textOf("Prefix"), ""));
    rule.putAllTags(Tags.fromElements(terms.all("Tag"), Tags.MAX_OF_OBJECT));
    XmlElement greater = terms.find("ObjectSizeGreaterThan");
    if (greater != null) {
      rule.setSizeGreaterThan(size(greater));
    }
    XmlElement less = terms.find("ObjectSizeLessThan");
    if (less != null) {
      rule.setSizeLessThan(size(less));
    }
  }

  private static void readAction(boolean isOnly, XmlElement action, LifecycleRule.Builder rule) {
    if (action.name().endsWith("Transition")) {
      throw S3Error.NOT_IMPLEMENTED.exception("There is one storage class, so no transitions");
    }
    if (!isOnly) {
      throw XmlElement.malformed("a rule has more than one " + action.name());
    }
    switch (action.name()) {
      case "Expiration" -> readExpiration(action, rule);
      case "NoncurrentVersionExpiration" -> {
        action.allowOnly("NoncurrentDays", "NewerNoncurrentVersions");
        rule.setNoncurrentDays(positive(action.require("NoncurrentDays")));
        XmlElement newer = action.find("NewerNoncurrentVersions");
        if (newer != null) {
          rule.setNewerNoncurrentVersions(positive(newer));
        }
      }
      case "AbortIncompleteMultipartUpload" ->
          rule.setAbortUploadDays(positive(action.require("DaysAfterInitiation")));
      default -> throw XmlElement.malformed("Rule cannot contain " + action.name());
    }
  }

  private static void readExpiration(XmlElement expiration, LifecycleRule.Builder rule) {
    expiration.allowOnly("Days", "Date", "ExpiredObjectDeleteMarker");
    XmlElement days = expiration.find("Days");
    XmlElement date = expiration.find("Date");
    XmlElement markers = expiration.find("ExpiredObjectDeleteMarker");
    rule.setExpireDeleteMarkers(markers != null && markers.asBoolean());
    int settings =
        (days == null ? 0 : 1) + (date == null ? 0 : 1) + (rule.getExpireDeleteMarkers() ? 1 : 0);
    if (settings > 1 || expiration.children().isEmpty()) {
      throw XmlElement.malformed("Expiration has one of Days, Date and ExpiredObjectDeleteMarker");
    }
    if (days != null) {
      rule.setExpirationDays(positive(days));
    }
    if (date != null) {
      rule.setExpirationDateMillis(midnight(date.token()));
    }
  }

  private static long midnight(String text) {
    try {
      Instant date = Instant.parse(text.contains("T") ? text : text + "T00:00:00Z");
      if (date.equals(date.truncatedTo(ChronoUnit.DAYS)) && date.isAfter(Instant.EPOCH)) {
        return date.toEpochMilli();
      }
    } catch (DateTimeException | ArithmeticException _) {
      // Reported below.
    }
    throw S3Error.INVALID_ARGUMENT.exception("Date must be a midnight UTC in ISO 8601 format");
  }

  private static int positive(XmlElement number) {
    if (number.asInt() < 1) {
      throw S3Error.INVALID_ARGUMENT.exception(number.name() + " must be a positive integer");
    }
    return number.asInt();
  }

  private static long size(XmlElement number) {
    if (number.asLong() < 0) {
      throw S3Error.INVALID_ARGUMENT.exception(number.name() + " cannot be negative");
    }
    return number.asLong();
  }

  static XmlWriter write(BucketConfig config) {
    XmlWriter xml = XmlWriter.document("LifecycleConfiguration");
    for (LifecycleRule rule : config.getRulesList()) {
      xml.open("Rule").add("ID", rule.getId());
      writeFilter(xml, rule, config.getDocument().startsWith(WITHOUT_FILTERS));
      xml.add("Status", rule.getIsEnabled() ? "Enabled" : "Disabled");
      writeActions(xml, rule);
      xml.close();
    }
    return xml;
  }

  private static void writeFilter(XmlWriter xml, LifecycleRule rule, boolean prefersPrefix) {
    int others =
        rule.getTagsCount()
            + (rule.hasSizeGreaterThan() ? 1 : 0)
            + (rule.hasSizeLessThan() ? 1 : 0);
    if (others == 0 && prefersPrefix) {
      xml.add("Prefix", rule.getPrefix());
      return;
    }
    boolean needsAnd = others + (rule.getPrefix().isEmpty() ? 0 : 1) > 1;
    xml.open("Filter");
    if (needsAnd) {
      xml.open("And");
    }
    if (others == 0 || !rule.getPrefix().isEmpty()) {
      xml.add("Prefix", rule.getPrefix());
    }
    Tags.addElements(xml, rule.getTagsMap());
    if (rule.hasSizeGreaterThan()) {
      xml.add("ObjectSizeGreaterThan", rule.getSizeGreaterThan());
    }
    if (rule.hasSizeLessThan()) {
      xml.add("ObjectSizeLessThan", rule.getSizeLessThan());
    }
    if (needsAnd) {
      xml.close();
    }
    xml.close();
  }

  private static void writeActions(XmlWriter xml, LifecycleRule rule) {
    if (rule.getExpirationDays() > 0) {
      xml.open("Expiration").add("Days", rule.getExpirationDays()).close();
    } else if (rule.getExpirationDateMillis() != 0) {
      xml.open("Expiration")
          .add("Date", XmlWriter.timestamp(rule.getExpirationDateMillis()))
          .close();
    } else if (rule.getExpireDeleteMarkers()) {
      xml.open("Expiration").add("ExpiredObjectDeleteMarker", true).close();
    }
    if (rule.getNoncurrentDays() > 0) {
      xml.open("NoncurrentVersionExpiration").add("NoncurrentDays", rule.getNoncurrentDays());
      if (rule.getNewerNoncurrentVersions() > 0) {
        xml.add("NewerNoncurrentVersions", rule.getNewerNoncurrentVersions());
      }
      xml.close();
    }
    if (rule.getAbortUploadDays() > 0) {
      xml.open("AbortIncompleteMultipartUpload")
          .add("DaysAfterInitiation", rule.getAbortUploadDays())
          .close();
    }
  }
}
