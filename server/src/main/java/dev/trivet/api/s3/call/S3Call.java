package dev.trivet.api.s3.call;

import com.google.protobuf.ByteString;
import dev.trivet.api.blobs.ObjectReader;
import dev.trivet.api.blobs.ObjectWriter;
import dev.trivet.api.blobs.Requester;
import dev.trivet.api.s3.auth.Authenticated;
import dev.trivet.api.s3.auth.Identity;
import dev.trivet.api.s3.auth.S3AuthException;
import dev.trivet.api.s3.auth.VerifiedBody;
import dev.trivet.api.s3.call.Transfers.Kind;
import dev.trivet.api.s3.call.Transfers.Permit;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.http.Exchange;
import dev.trivet.api.s3.http.HeaderText;
import dev.trivet.api.s3.http.RequestTarget;
import dev.trivet.api.s3.http.UriText;
import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.api.s3.xml.XmlElement;
import dev.trivet.api.s3.xml.XmlWriter;
import dev.trivet.proto.blobs.Deletion;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.Versions;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One authenticated request. Confined to the request's thread. */
public final class S3Call {
  /** The owner that is reported for a bucket without one. */
  private static final String NO_OWNER = "trivet";

  /** How often a write is attempted while what its authorization depends on keeps changing. */
  private static final int MAX_ATTEMPTS = 8;

  private final Backend backend;
  private final Exchange exchange;
  private final RequestTarget target;
  private final Authenticated authenticated;
  private final Identity identity;
  private final RequestHeaders headers;
  private List<Deletion> deleted = List.of();

  /** The actions that were authorized for the next write. */
  private final List<AccessRequest> authorized = new ArrayList<>();

  public S3Call(Backend backend, Exchange exchange, RequestTarget target, Authenticated sender) {
    this(backend, exchange, target, sender, sender.identity(), RequestHeaders.of(exchange, target));
  }

  private S3Call(
      Backend backend,
      Exchange exchange,
      RequestTarget target,
      Authenticated authenticated,
      Identity identity,
      RequestHeaders headers) {
    this.backend = backend;
    this.exchange = exchange;
    this.target = target;
    this.authenticated = authenticated;
    this.identity = identity;
    this.headers = headers;
  }

  /** This request as the upload that its form describes: the fields stand for headers. */
  public S3Call asForm(Identity signer, String key, Map<String, String> fields) {
    RequestTarget object =
        new RequestTarget(
            target.rawPath(), target.rawQuery(), target.isVirtualHost(), bucket(), key, Map.of());
    return new S3Call(backend, exchange, object, authenticated, signer, new RequestHeaders(fields));
  }

  /** Notes what a request for several objects has deleted, for the audit log. */
  public void setDeleted(List<Deletion> objects) {
    deleted = List.copyOf(objects);
  }

  public List<Deletion> deleted() {
    return deleted;
  }

  public Backend backend() {
    return backend;
  }

  public Exchange exchange() {
    return exchange;
  }

  public Identity identity() {
    return identity;
  }

  public RequestHeaders headers() {
    return headers;
  }

  public String bucket() {
    return target.bucket();
  }

  public String key() {
    return target.key();
  }

  /** The URL of the object that the request addresses. */
  public String objectUrl() {
    String host = Objects.requireNonNullElse(exchange.headers().get("Host"), "");
    return (exchange.isSecure() ? "https://" : "http://")
        + host
        + UriText.encodePath((target.isVirtualHost() ? "" : "/" + bucket()) + "/" + key());
  }

  /** A query parameter; null if it is absent. */
  public @Nullable String query(String name) {
    return target.query().get(name);
  }

  /** A query parameter; empty if it is absent. */
  public String queryText(String name) {
    return target.query().getOrDefault(name, "");
  }

  /** A query parameter that is a non-negative integer. */
  public int queryCount(String name, int fallback) {
    String text = query(name);
    return text == null || text.isEmpty()
        ? fallback
        : (int) Math.min(Integer.MAX_VALUE, RequestHeaders.parseCount(name, text));
  }

  /** The version that the query names; empty for the current one. */
  public String versionId() {
    if ("".equals(query("versionId"))) {
      throw S3Error.INVALID_ARGUMENT.exception("The version id cannot be empty");
    }
    return queryText("versionId");
  }

  /** Opens a linearizable view. Close it before reading the body or streaming a response. */
  public ReadView view() {
    return backend.objects().view();
  }

  /** Authorizes an action on the request's bucket or object. */
  public Requester authorize(Rows view, S3Action action) {
    return authorize(view, access(action));
  }

  /** The same for a request with further values for a policy's conditions. */
  public Requester authorize(Rows view, AccessRequest request) {
    return authorize(view, request, "x-amz-expected-bucket-owner");
  }

  /** The same for any bucket, whose expected owner is in this header. */
  public Requester authorize(Rows view, AccessRequest request, String ownerHeader) {
    Requester requester = authorizeAlso(view, Requester.user(identity.user()), request);
    requireOwner(view, request.bucket(), ownerHeader);
    return requester;
  }

  /** Adds a further permission to one that {@link #authorize} has granted. */
  public Requester authorizeAlso(Rows view, Requester requester, AccessRequest request) {
    Requester extended = backend.authorizer().requireAlso(requester, identity, request, view);
    authorized.add(request);
    return extended;
  }

  /** Whether the caller could perform another action on the same bucket or object. */
  public boolean isAllowed(Rows view, AccessRequest request) {
    try {
      var _ = backend.authorizer().require(identity, request, view);
      return true;
    } catch (S3AuthException _) {
      return false;
    }
  }

  /**
   * Denies access unless the bucket has a policy. For an anonymous request that can be authorized
   * only by its body, so that a hopeless one is not read.
   */
  public void requirePolicy() {
    try (ReadView view = view()) {
      if (ObjectQueries.requireBucket(view, bucket()).getPolicyVersion() == 0) {
        throw S3Error.ACCESS_DENIED.exception();
      }
    }
  }

  /** Checks a header that names the expected owner of a bucket. */
  public void requireOwner(Rows view, String bucket, String header) {
    String expected = headers.get(header);
    if (expected != null && !expected.equals(owner(ObjectQueries.requireBucket(view, bucket)))) {
      throw S3Error.ACCESS_DENIED.exception("The bucket does not have the expected owner");
    }
  }

  /** An action on the request's bucket or object. */
  public AccessRequest access(S3Action action) {
    return access(action, bucket(), key(), key().isEmpty() ? "" : versionId());
  }

  /**
   * An action on any object. The context describes only the connection and the version: each
   * operation adds the other condition keys from its parsed arguments, never from raw parameters.
   *
   * @param versionId null or empty for the current version
   */
  public AccessRequest access(
      S3Action action, String bucket, String key, @Nullable String versionId) {
    Map<String, String> context = new HashMap<>();
    BiConsumer<String, @Nullable String> add =
        (name, value) -> {
          if (value != null) {
            context.put(name, value);
          }
        };
    add.accept("aws:sourceip", exchange.remoteAddress());
    add.accept("aws:securetransport", Boolean.toString(exchange.isSecure()));
    add.accept("aws:referer", exchange.headers().get("Referer"));
    add.accept("aws:useragent", exchange.headers().get("User-Agent"));
    if (versionId != null && !versionId.isEmpty()) {
      // Its hexadecimal digits are parsed without regard to case.
      add.accept("s3:versionid", versionId.toLowerCase(Locale.ROOT));
    }
    return new AccessRequest(action, bucket, key, context);
  }

  /** Whether the caller may list a key, and so may learn that it does not exist. */
  public boolean mayList(Rows view, String bucket, String key) {
    return isAllowed(view, access(S3Action.LIST_BUCKET, bucket, "", null).with("s3:prefix", key));
  }

  /** Denies access to a missing version or a delete marker, unless the caller may list the key. */
  public void hideAbsence(Rows view, String bucket, String key, String versionId) {
    var _ = ObjectQueries.requireBucket(view, bucket);
    Manifest found = Versions.find(view, bucket, key, versionId);
    if ((found == null || found.getIsDeleteMarker()) && !mayList(view, bucket, key)) {
      throw S3Error.ACCESS_DENIED.exception();
    }
  }

  /** Authorizes an action on the request's bucket or object, and runs a query in the same view. */
  public <T extends @Nullable Object> T read(S3Action action, Function<ObjectReader, T> query) {
    try (ReadView view = view()) {
      Requester requester = authorize(view, action);
      if (!key().isEmpty()) {
        hideAbsence(view, bucket(), key(), versionId());
      }
      return query.apply(reader(view, requester));
    }
  }

  public ObjectReader reader(Rows view, Requester requester) {
    return backend.objects().reader(view, requester);
  }

  /** Authorizes an action on a bucket that must exist, before the request's body is read. */
  public ObjectWriter writer(S3Action action) {
    try (ReadView view = view()) {
      Requester requester = authorize(view, action);
      var _ = ObjectQueries.requireBucket(view, bucket());
      return writer(requester);
    }
  }

  /** If the policy or the tags change before a write is applied, it is authorized again. */
  public ObjectWriter writer(Requester requester) {
    List<AccessRequest> requests = List.copyOf(authorized);
    authorized.clear();
    AtomicInteger attempts = new AtomicInteger();
    return backend
        .objects()
        .writer(requester)
        .repeatingIfDenied(() -> {
          Requester renewed = authorizeAgain(requests);
          if (attempts.incrementAndGet() == MAX_ATTEMPTS) {
            throw S3Error.SLOW_DOWN.exception(
                "The bucket's policy or the object's tags keep changing. Try again");
          }
          return renewed;
        });
  }

  private Requester authorizeAgain(List<AccessRequest> requests) {
    Requester requester = Requester.user(identity.user());
    try (ReadView view = view()) {
      for (AccessRequest request : requests) {
        requester = backend.authorizer().requireAlso(requester, identity, request, view);
      }
    }
    return requester;
  }

  /** The size of the decoded body, or -1 if the client did not announce one. */
  public long bodyLength() {
    if (authenticated.isChunked()) {
      return authenticated.decodedLength();
    }
    String length = exchange.headers().get("Content-Length");
    if (length != null) {
      return RequestHeaders.parseCount("Content-Length", length);
    }
    return exchange.headers().contains("Transfer-Encoding") ? -1 : 0;
  }

  /** The decoded body. It is verified only when it has been read to its end. Call this once. */
  public VerifiedBody body() {
    return authenticated.body(exchange.body());
  }

  /**
   * Reads, verifies and parses an XML body, and passes it to a function that keeps no part of it.
   */
  public <T> T readXml(Function<XmlElement, T> reader, String... rootNames) {
    return readBody(
        BodyChecks.of(headers), bytes -> reader.apply(XmlElement.parse(bytes, rootNames)));
  }

  /** Reads and verifies a body that fits in memory. */
  public <T> T readBody(BodyChecks checks, Function<byte[], T> parser) {
    long length = bodyLength();
    if (length > XmlElement.MAX_DOCUMENT_BYTES) {
      throw S3Error.MAX_MESSAGE_LENGTH_EXCEEDED.exception();
    }
    boolean isSmall = length >= 0 && length <= Transfers.SMALL_BYTES;
    try (Permit _ =
        backend.transfers().acquire(isSmall ? Kind.SMALL_UPLOAD : Kind.LARGE_DOCUMENT)) {
      VerifiedBody body = body();
      byte[] bytes = body.readNBytes(XmlElement.MAX_DOCUMENT_BYTES + 1);
      if (bytes.length > XmlElement.MAX_DOCUMENT_BYTES) {
        throw S3Error.MAX_MESSAGE_LENGTH_EXCEEDED.exception();
      }
      checks.verify(bytes, body.trailers());
      return parser.apply(bytes);
    } catch (IOException _) {
      throw S3Error.INCOMPLETE_BODY.exception();
    }
  }

  /** Sets a response header to a user's text. */
  public void setHeader(String name, String text) {
    exchange.responseHeaders().set(name, HeaderText.encode(text));
  }

  /** Sends a response without a body. */
  public void respond(int status) {
    exchange.respond(status);
  }

  public void respond(XmlWriter document) {
    respond(200, "application/xml", document.finish());
  }

  public void respond(int status, String contentType, ByteString content) {
    exchange.responseHeaders().set("Content-Type", contentType);
    if (content.size() <= Transfers.SMALL_BYTES) {
      exchange.respond(status, content);
      return;
    }
    try (Permit _ = backend.transfers().acquire(Kind.LARGE_DOWNLOAD)) {
      exchange.begin(status, content.size());
      for (int at = 0; at < content.size(); at += Transfers.SMALL_BYTES) {
        exchange.write(content.substring(at, Math.min(content.size(), at + Transfers.SMALL_BYTES)));
      }
      exchange.awaitSent();
    }
  }

  /** The id and display name of a bucket's owner. */
  public static String owner(BucketRecord bucket) {
    return bucket.getOwner().isEmpty() ? NO_OWNER : bucket.getOwner();
  }

  /** Adds an element such as {@code Owner} or {@code Initiator}. */
  public static XmlWriter addUser(XmlWriter xml, String element, String user) {
    String name = user.isEmpty() ? NO_OWNER : user;
    return xml.open(element).add("ID", name).add("DisplayName", name).close();
  }
}
