package dev.trivet.cli.auth;

import static dev.trivet.cli.auth.KeyFields.incomplete;
import static dev.trivet.cli.auth.KeyFields.invalid;

import dev.trivet.proto.accesskeys.ImportAccessKeyRequest;
import java.util.regex.Pattern;

/**
 * Rejects values that are not the key that they stand for. A placeholder would be a secret key that
 * anyone can guess, and a secret key in the place of the id would be listed and logged.
 */
final class KeyChecks {
  /** MinIO's default id and secret key, which are equal and known to everyone. */
  private static final String MINIO_DEFAULT = "minioadmin";

  private static final int MAX_CHARS = 1024;

  private static final Pattern PLACEHOLDER =
      Pattern.compile(
          """
          (?xi)
          # A variable or a template.
          \\$\\{.*} | \\$\\(.*\\) | \\{\\{.*}} | <%.*%> | ^\\$(env:)?[a-z_]+$ | ^\\$(?-i:[A-Z_][A-Z0-9_]*)$
          | ^%\\w+%$ | ^__\\w+__$ | ^@\\w+@$ | ^(process\\.env|os\\.environ|os\\.getenv|var|local)[.(\\[]
          # A description in brackets.
          | ^[<(\\[{][\\w\\x20.,:/'*-]*[>)\\]}]$
          # A mask, or a value that was shortened or damaged.
          | \\*{3} | x{6} | \\#{4} | \\.{3} | [•●·∗…\\uFFFD] | ^x+$ | ^[-_?.]+$ | ^\\#name\\?$ | ^\\d[.,]\\d+e\\+\\d+$
          # Words for the reader.
          | redacted | placeholder | ^(masked|hidden|censored|removed|omitted|undefined|not.?(set|shown))$
          | ^(change|replace)[-_\\x20]?(me|this|it|with) | ^(put|enter|insert|paste)[-_\\x20].*(key|secret|password)
          | ^your.*(key|secret|password|user|id$) | [-_\\x20]here$ | ^(todo|tbd|null|none)$
          # A reference to a secret that is kept elsewhere.
          | ^(enc|vault)[\\[(] | ^(encrypted|vault|file|env|arn:aws): | ^[a-z][a-z+]*:// | ^/(var/)?run/secrets/
          """);

  /** The ids that AWS, MinIO, Ceph, Garage and R2 generate. */
  private static final Pattern GENERATED_ID =
      Pattern.compile("[A-Z0-9]{20}|GK[0-9a-f]{24}|[0-9a-f]{32}");

  private static final Pattern SAYS_SECRET = Pattern.compile("(?i)secret|passw");

  private KeyChecks() {}

  /** For values whose names say which is which. */
  static ImportAccessKeyRequest.Builder checked(String id, String secret) {
    requireNoPlaceholder("id", id);
    requireNoPlaceholder("secret key", secret);
    if (id.equals(secret) && !id.equals(MINIO_DEFAULT)) {
      throw invalid("has the same text as its id and its secret key, but ids are not kept secret");
    }
    if (id.length() > Math.max(31, secret.length()) && GENERATED_ID.matcher(secret).matches()) {
      throw invalid("seems to have the id and the secret key swapped");
    }
    return ImportAccessKeyRequest.newBuilder().setAccessKeyId(id).setSecretAccessKey(secret);
  }

  /** For values of which only the order is known. Secret keys are longer than their ids. */
  static ImportAccessKeyRequest.Builder checkedInOrder(String id, String secret) {
    ImportAccessKeyRequest.Builder key = checked(id, secret);
    if (SAYS_SECRET.matcher(id).find()
        || (id.length() > secret.length() && !SAYS_SECRET.matcher(secret).find())) {
      throw incomplete("may have the secret key before the id");
    }
    return key;
  }

  static void requireNoPlaceholder(String what, String value) {
    if (value.length() > MAX_CHARS) {
      throw invalid("has more than " + MAX_CHARS + " characters as its " + what);
    }
    if (PLACEHOLDER.matcher(value).find()) {
      throw invalid(
          "has a placeholder, a variable or a masked value as its %s; give the value itself, which Garage shows with --show-secret and Compose with 'docker compose config'"
              .formatted(what));
    }
    if (value.chars().anyMatch(each -> Character.getType(each) == Character.FORMAT)
        || value.matches("(?s)[“”„‘’«»].*")) {
      throw invalid("has an invisible character or a typographic quotation mark in its " + what);
    }
  }
}
