package dev.trivet.api.s3.errors;

/** The error codes of the S3 API reference that this server returns. */
public enum S3Error {
  ACCESS_DENIED("AccessDenied", 403, "Access Denied"),
  ACCESS_FORBIDDEN("AccessForbidden", 403, "This CORS request is not allowed"),
  BAD_DIGEST("BadDigest", 400, "The checksum that you specified did not match what was received"),
  BAD_REQUEST("BadRequest", 400, "The request could not be parsed"),
  BUCKET_ALREADY_EXISTS("BucketAlreadyExists", 409, "The requested bucket name is not available"),
  BUCKET_ALREADY_OWNED_BY_YOU("BucketAlreadyOwnedByYou", 409, "The bucket exists and you own it"),
  ENTITY_TOO_LARGE("EntityTooLarge", 400, "Your proposed upload exceeds the maximum allowed size"),
  INCOMPLETE_BODY(
      "IncompleteBody", 400, "You did not provide the number of bytes that you announced"),
  INVALID_ARGUMENT("InvalidArgument", 400, "Invalid argument"),
  INVALID_BUCKET_NAME("InvalidBucketName", 400, "The specified bucket is not valid"),
  INVALID_DIGEST("InvalidDigest", 400, "The Content-MD5 that you specified is not valid"),
  INVALID_PART_NUMBER("InvalidPartNumber", 416, "The requested part number is not satisfiable"),
  INVALID_RANGE("InvalidRange", 416, "The requested range is not satisfiable"),
  INVALID_REQUEST("InvalidRequest", 400, "Invalid request"),
  INVALID_RETENTION_PERIOD("InvalidRetentionPeriod", 400, "The retention period is not valid"),
  INVALID_TAG("InvalidTag", 400, "The tag is not valid"),
  INVALID_URI("InvalidURI", 400, "The specified URI could not be parsed"),
  KEY_TOO_LONG_ERROR("KeyTooLongError", 400, "Your key is too long"),
  MALFORMED_POLICY("MalformedPolicy", 400, "The policy is not valid"),
  MALFORMED_POST_REQUEST(
      "MalformedPOSTRequest",
      400,
      "The body of your POST request is not well-formed multipart/form-data"),
  MALFORMED_XML(
      "MalformedXML",
      400,
      "The XML that you provided was not well formed or did not match the schema"),
  MAX_MESSAGE_LENGTH_EXCEEDED("MaxMessageLengthExceeded", 400, "Your request was too large"),
  MAX_POST_PRE_DATA_LENGTH_EXCEEDED_ERROR(
      "MaxPostPreDataLengthExceededError",
      400,
      "The POST fields that precede the file are too large"),
  METADATA_TOO_LARGE(
      "MetadataTooLarge", 400, "Your metadata headers exceed the maximum allowed size"),
  METHOD_NOT_ALLOWED(
      "MethodNotAllowed", 405, "The specified method is not allowed against this resource"),
  MISSING_CONTENT_LENGTH(
      "MissingContentLength", 411, "You must provide the Content-Length HTTP header"),
  NO_SUCH_BUCKET_POLICY("NoSuchBucketPolicy", 404, "The bucket policy does not exist"),
  NO_SUCH_CORS_CONFIGURATION(
      "NoSuchCORSConfiguration", 404, "The CORS configuration does not exist"),
  NO_SUCH_KEY("NoSuchKey", 404, "The specified key does not exist"),
  NO_SUCH_LIFECYCLE_CONFIGURATION(
      "NoSuchLifecycleConfiguration", 404, "The lifecycle configuration does not exist"),
  NO_SUCH_OBJECT_LOCK_CONFIGURATION(
      "NoSuchObjectLockConfiguration",
      404,
      "The specified object does not have an object lock configuration"),
  NO_SUCH_ANNOTATION("NoSuchAnnotation", 404, "The specified annotation does not exist"),
  NO_SUCH_TAG_SET("NoSuchTagSet", 404, "The tag set does not exist"),
  NO_SUCH_VERSION("NoSuchVersion", 404, "The specified version does not exist"),
  NOT_IMPLEMENTED(
      "NotImplemented", 501, "The request implies functionality that is not implemented"),
  OBJECT_LOCK_CONFIGURATION_NOT_FOUND_ERROR(
      "ObjectLockConfigurationNotFoundError", 404, "Object lock is not enabled for this bucket"),
  PRECONDITION_FAILED(
      "PreconditionFailed",
      412,
      "At least one of the preconditions that you specified did not hold"),
  REQUEST_HEADER_SECTION_TOO_LARGE(
      "RequestHeaderSectionTooLarge", 400, "The request's headers exceed the maximum allowed size"),
  REQUEST_TIMEOUT(
      "RequestTimeout", 400, "The connection was not read from or written to within the timeout"),
  SERVICE_UNAVAILABLE(
      "ServiceUnavailable", 503, "The service is unable to handle the request. Try again"),
  SLOW_DOWN("SlowDown", 503, "Please reduce your request rate");

  private final String code;
  private final int status;
  private final String message;

  S3Error(String code, int status, String message) {
    this.code = code;
    this.status = status;
    this.message = message;
  }

  /** The text of the response's {@code Code} element. */
  public String code() {
    return code;
  }

  /** The HTTP status. */
  public int status() {
    return status;
  }

  /** Returns this error with its default message. */
  public S3Exception exception() {
    return new S3Exception(this, message);
  }

  /** Returns this error with a message for the client, which must not contain secrets. */
  public S3Exception exception(String detail) {
    return new S3Exception(this, detail);
  }
}
