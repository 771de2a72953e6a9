package dev.trivet.api.s3.objects;

import dev.trivet.api.blobs.ContentUpload;
import dev.trivet.api.blobs.Requester;
import dev.trivet.api.s3.auth.PostGrant;
import dev.trivet.api.s3.auth.VerifiedBody;
import dev.trivet.api.s3.call.BodyChecks;
import dev.trivet.api.s3.call.ChecksumText;
import dev.trivet.api.s3.call.RequestHeaders;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.call.Tags;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.api.s3.http.FormReader;
import dev.trivet.api.s3.http.UriText;
import dev.trivet.api.s3.xml.XmlElement;
import dev.trivet.api.s3.xml.XmlWriter;
import dev.trivet.proto.blobs.LifecycleRule;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectAttributes;
import dev.trivet.proto.blobs.PutObject;
import dev.trivet.store.ReadView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** PutObject and POST uploads from browsers. */
public final class Puts {
  private static final String FILENAME = "${filename}";

  /** How much the file's name may add to a form's fields. */
  private static final int MAX_EXPANSION_CHARS = 64 << 10;

  private final BodyReceiver receiver;

  public Puts(BodyReceiver receiver) {
    this.receiver = receiver;
  }

  /** PutObject. */
  public void put(S3Call call) {
    long length = BodyReceiver.requireLength(call);
    VerifiedBody body = call.body();
    store(
        call,
        ObjectHeaders.attributes(call.headers()),
        length,
        upload -> {
          receiver.receive(body, length, BodyReceiver.MAX_BYTES, upload);
          return body.trailers();
        });
    call.respond(200);
  }

  /**
   * Checks, receives and commits an object, and sets the response headers.
   *
   * @param receive writes the body to the upload, and returns its trailers
   */
  private static Manifest store(
      S3Call call,
      ObjectAttributes attributes,
      long length,
      Function<ContentUpload, Map<String, String>> receive) {
    BodyChecks checks = BodyChecks.of(call.headers());
    PutObject put =
        PutObject.newBuilder()
            .setBucket(call.bucket())
            .setKey(call.key())
            .setAttributes(attributes)
            .setIsFormUpload(call.exchange().method().equals("POST"))
            .setConditions(Preconditions.of(call.headers()))
            .build();
    Requester requester;
    List<LifecycleRule> rules;
    try (ReadView view = call.view()) {
      requester = ObjectAccess.authorizePut(call, view, attributes);
      requester = ObjectAccess.authorizeConditions(call, view, requester, put.getConditions());
      call.reader(view, requester).checkPut(put, Math.max(0, length));
      rules = ObjectHeaders.lifecycleRules(view, call.bucket());
    }
    Manifest manifest;
    try (ContentUpload upload = call.backend().objects().receiveObject(checks.algorithm(), false)) {
      Map<String, String> trailers = receive.apply(upload);
      checks.verify(upload.digests(), trailers);
      manifest = call.writer(requester).put(put, upload).getManifest();
    }
    call.setHeader("ETag", ObjectHeaders.etag(manifest));
    ObjectHeaders.setVersion(call, manifest);
    ObjectHeaders.setExpiration(call, rules, manifest);
    ChecksumText.setHeaders(call, manifest);
    return manifest;
  }

  /** PostObject: an upload from an HTML form, authorized by the form's signed policy. */
  public void post(S3Call request) {
    FormReader form = openForm(request);
    Map<String, String> fields = withFilename(form);
    String key = fields.getOrDefault("key", "");
    if (key.isEmpty()) {
      throw S3Error.INVALID_ARGUMENT.exception("The form needs the field key before the file");
    }
    PostGrant grant = request.backend().authenticator().authenticateForm(request.bucket(), fields);
    if (fields.containsKey("acl")) {
      fields.put("x-amz-acl", fields.get("acl"));
    }
    S3Call call = request.asForm(grant.identity(), key, fields);
    call.headers().requireSupported(true);
    Manifest manifest =
        store(
            call,
            formAttributes(call.headers()),
            -1,
            upload -> {
              long maxBytes = Math.min(grant.maxBytes(), BodyReceiver.MAX_BYTES);
              receiver.receive(form.file(), -1, maxBytes, upload);
              grant.requireLength(upload.sizeBytes());
              return Map.of();
            });
    respondToForm(call, ObjectHeaders.etag(manifest));
  }

  /** As in Amazon S3, the name is filled into every field before the form's policy is checked. */
  private static Map<String, String> withFilename(FormReader form) {
    Map<String, String> fields = new HashMap<>();
    long addedChars = 0;
    for (Map.Entry<String, String> field : form.fields().entrySet()) {
      String value = field.getValue();
      int uses = (value.length() - value.replace(FILENAME, "").length()) / FILENAME.length();
      addedChars += (long) uses * form.filename().length();
      if (addedChars > MAX_EXPANSION_CHARS) {
        throw S3Error.MAX_POST_PRE_DATA_LENGTH_EXCEEDED_ERROR.exception();
      }
      fields.put(field.getKey(), value.replace(FILENAME, form.filename()));
    }
    return fields;
  }

  private static FormReader openForm(S3Call call) {
    try {
      return FormReader.open(call.headers().get("content-type"), call.body());
    } catch (IOException _) {
      throw S3Error.INCOMPLETE_BODY.exception();
    }
  }

  private static ObjectAttributes formAttributes(RequestHeaders fields) {
    ObjectAttributes attributes = ObjectHeaders.attributes(fields);
    String tagging = fields.get("tagging");
    if (tagging == null) {
      return attributes;
    }
    XmlElement xml = XmlElement.parse(tagging.getBytes(StandardCharsets.UTF_8), "Tagging");
    return attributes.toBuilder().putAllTags(Tags.fromXml(xml, Tags.MAX_OF_OBJECT)).build();
  }

  private static void respondToForm(S3Call call, String etag) {
    Map<String, String> fields = call.headers().values();
    String redirect =
        fields.getOrDefault("success_action_redirect", fields.getOrDefault("redirect", ""));
    if (redirect.startsWith("http://") || redirect.startsWith("https://")) {
      call.setHeader(
          "Location",
          "%s%sbucket=%s&key=%s&etag=%s"
              .formatted(
                  redirect,
                  redirect.contains("?") ? "&" : "?",
                  call.bucket(),
                  UriText.encodePath(call.key()),
                  UriText.encodePath(etag)));
      call.respond(303);
      return;
    }
    call.setHeader("Location", call.objectUrl());
    switch (fields.getOrDefault("success_action_status", "")) {
      case "200" -> call.respond(200);
      case "201" ->
          call.respond(
              201,
              "application/xml",
              XmlWriter.plain("PostResponse")
                  .add("Location", call.objectUrl())
                  .add("Bucket", call.bucket())
                  .add("Key", call.key())
                  .add("ETag", etag)
                  .finish());
      default -> call.respond(204);
    }
  }
}
