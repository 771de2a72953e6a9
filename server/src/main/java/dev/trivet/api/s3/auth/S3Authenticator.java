package dev.trivet.api.s3.auth;

import dev.trivet.common.Digests;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Verifies Signature Version 4. Thread-safe; the methods block while a key is looked up. */
public final class S3Authenticator {
  private static final int MAX_CACHED_KEYS = 4096;

  private record CacheKey(CredentialScope scope, String secret) {}

  private final Credentials credentials;
  private final InstantSource clock;

  /** Only keys that verified a signature are cached. Emptied when it is full. */
  private final Map<CacheKey, byte[]> signingKeys = new ConcurrentHashMap<>();

  public S3Authenticator(Credentials credentials, InstantSource clock) {
    this.credentials = credentials;
    this.clock = clock;
  }

  /**
   * Identifies the sender of a request. A request without a signature is anonymous.
   *
   * @throws S3AuthException if the signature is malformed, expired or wrong
   */
  public Authenticated authenticate(RequestHead head) {
    CanonicalRequest request = new CanonicalRequest(head);
    SignatureClaim claim = SignatureClaim.of(head, request);
    String payloadHash = payloadHash(head, request, claim);
    if (claim == null) {
      return Authenticated.of(Identity.ANONYMOUS, head, payloadHash, null);
    }
    claim.requireValidAt(clock.instant());
    claim.requireCovers(head);
    Credential credential = requireCredential(claim.scope());
    String context = claim.timestamp() + "\n" + claim.scope().text() + "\n";
    for (String path : request.paths()) {
      String text = stringToSign(context, request.bytes(path, claim.signedHeaders(), payloadHash));
      byte[] key = verify(credential, claim.scope(), text, claim.signature());
      if (key != null) {
        SignatureChain chain = new SignatureChain(key, context, claim.signature());
        return Authenticated.of(credential.identity(), head, payloadHash, chain);
      }
    }
    byte[] canonical =
        request.bytes(request.paths().getFirst(), claim.signedHeaders(), payloadHash);
    throw wrongSignature(
            "the request", claim.scope(), stringToSign(context, canonical), claim.signature())
        .withBytes("CanonicalRequest", canonical);
  }

  private static String stringToSign(String context, byte[] canonicalRequest) {
    return SignatureClaim.ALGORITHM + "\n" + context + Digests.sha256Hex(canonicalRequest);
  }

  /** The details repeat only what the client sent, so that it can compare them with its own. */
  private static S3AuthException wrongSignature(
      String what, CredentialScope scope, String stringToSign, String signature) {
    return S3AuthException.wrongSignature(what)
        .with("AWSAccessKeyId", scope.accessKeyId())
        .withBytes("StringToSign", stringToSign.getBytes(StandardCharsets.UTF_8))
        .with("SignatureProvided", signature);
  }

  /**
   * Identifies the sender of a browser upload and checks the form against its policy. A form with
   * neither policy nor signature is anonymous.
   *
   * @param fields the fields before the file, by lower-case name
   * @throws S3AuthException if the policy is malformed, expired, wrongly signed or not satisfied
   */
  public PostGrant authenticateForm(String bucket, Map<String, String> fields) {
    if (fields.containsKey("awsaccesskeyid") || fields.containsKey("signature")) {
      throw SignatureClaim.unsupportedMechanism();
    }
    if (!fields.containsKey("policy")
        && !fields.containsKey("x-amz-signature")
        && !fields.containsKey("x-amz-credential")) {
      return new PostGrant(Identity.ANONYMOUS, 0, Long.MAX_VALUE);
    }
    if (!requireField(fields, "x-amz-algorithm").equals(SignatureClaim.ALGORITHM)) {
      throw SignatureClaim.unsupportedMechanism();
    }
    String policy = requireField(fields, "policy");
    String signature = requireField(fields, "x-amz-signature");
    CredentialScope scope =
        CredentialScope.parse(requireField(fields, "x-amz-credential"), "InvalidArgument");
    Credential credential = requireCredential(scope);
    if (verify(credential, scope, policy, signature) == null) {
      throw wrongSignature("the form's policy", scope, policy, signature);
    }
    return PostPolicy.parse(policy).grant(credential.identity(), bucket, fields, clock.instant());
  }

  private static String requireField(Map<String, String> fields, String name) {
    String value = fields.get(name);
    if (value == null) {
      throw S3AuthException.badRequest(
          "InvalidArgument", "A signed form needs the field " + name + " before the file.");
    }
    return value;
  }

  private static String payloadHash(
      RequestHead head, CanonicalRequest request, @Nullable SignatureClaim claim) {
    String declared = head.header(Authenticated.PAYLOAD_HEADER);
    if (declared != null) {
      return declared;
    }
    if (claim == null || claim.lifetime() != null) {
      return Objects.requireNonNullElse(
          request.parameter("X-Amz-Content-Sha256"), Authenticated.UNSIGNED);
    }
    // Generic signers omit the header. Without a body, the hash that they signed is known.
    String length = head.header("content-length");
    if ((length != null && !length.equals("0")) || head.header("transfer-encoding") != null) {
      throw S3AuthException.badRequest(
          "InvalidRequest", "Missing required header for this request: x-amz-content-sha256");
    }
    return SignatureChain.EMPTY_SHA256;
  }

  private Credential requireCredential(CredentialScope scope) {
    Credential credential = credentials.find(scope.accessKeyId());
    if (credential == null) {
      throw S3AuthException.unknownKey(scope.accessKeyId());
    }
    return credential;
  }

  /** Returns the signing key if the signature is right, and otherwise null. */
  private byte @Nullable [] verify(
      Credential credential, CredentialScope scope, String text, String signature) {
    CacheKey cacheKey = new CacheKey(scope, credential.secret());
    byte[] cached = signingKeys.get(cacheKey);
    byte[] key = cached == null ? scope.signingKey(credential.secret()) : cached;
    if (!SignatureChain.isSignatureOf(signature, key, text)) {
      return null;
    }
    if (cached == null) {
      if (signingKeys.size() >= MAX_CACHED_KEYS) {
        signingKeys.clear();
      }
      signingKeys.put(cacheKey, key);
    }
    credentials.noteUse(credential);
    return key;
  }
}
