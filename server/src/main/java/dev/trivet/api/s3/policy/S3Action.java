package dev.trivet.api.s3.policy;

import java.util.Locale;

/** The permissions that S3 operations need, named as in a policy. */
public enum S3Action {
  LIST_ALL_MY_BUCKETS(Level.READ),
  CREATE_BUCKET(Level.WRITE),
  DELETE_BUCKET(Level.WRITE),
  LIST_BUCKET(Level.READ),
  LIST_BUCKET_VERSIONS(Level.READ),
  LIST_BUCKET_MULTIPART_UPLOADS(Level.READ),
  GET_BUCKET_LOCATION(Level.READ),
  GET_BUCKET_ACL(Level.READ),
  PUT_BUCKET_ACL(Level.WRITE),
  GET_BUCKET_VERSIONING(Level.READ),
  PUT_BUCKET_VERSIONING(Level.ADMINISTER),
  GET_BUCKET_TAGGING(Level.READ),
  PUT_BUCKET_TAGGING(Level.ADMINISTER),
  GET_BUCKET_CORS(Level.READ),
  PUT_BUCKET_CORS(Level.ADMINISTER),
  GET_BUCKET_NOTIFICATION(Level.READ),
  PUT_BUCKET_NOTIFICATION(Level.ADMINISTER),
  GET_LIFECYCLE_CONFIGURATION(Level.READ),
  PUT_LIFECYCLE_CONFIGURATION(Level.ADMINISTER),
  GET_BUCKET_OBJECT_LOCK_CONFIGURATION(Level.READ),
  PUT_BUCKET_OBJECT_LOCK_CONFIGURATION(Level.ADMINISTER),
  GET_BUCKET_POLICY(Level.READ),
  GET_BUCKET_POLICY_STATUS(Level.READ),
  PUT_BUCKET_POLICY(Level.ADMINISTER),
  DELETE_BUCKET_POLICY(Level.ADMINISTER),
  GET_OBJECT(Level.READ),
  GET_OBJECT_VERSION(Level.READ),
  GET_OBJECT_ATTRIBUTES(Level.READ),
  GET_OBJECT_VERSION_ATTRIBUTES(Level.READ),
  GET_OBJECT_ACL(Level.READ),
  GET_OBJECT_VERSION_ACL(Level.READ),
  PUT_OBJECT_ACL(Level.WRITE),
  PUT_OBJECT_VERSION_ACL(Level.WRITE),
  PUT_OBJECT(Level.WRITE),
  DELETE_OBJECT(Level.WRITE),
  DELETE_OBJECT_VERSION(Level.WRITE),
  GET_OBJECT_TAGGING(Level.READ),
  GET_OBJECT_VERSION_TAGGING(Level.READ),
  PUT_OBJECT_TAGGING(Level.WRITE),
  PUT_OBJECT_VERSION_TAGGING(Level.WRITE),
  DELETE_OBJECT_TAGGING(Level.WRITE),
  DELETE_OBJECT_VERSION_TAGGING(Level.WRITE),
  GET_OBJECT_RETENTION(Level.READ),
  PUT_OBJECT_RETENTION(Level.WRITE),
  GET_OBJECT_LEGAL_HOLD(Level.READ),
  PUT_OBJECT_LEGAL_HOLD(Level.WRITE),
  /** A policy has no name for this: {@code s3:PutObjectLegalHold} also stands for it. */
  LIFT_OBJECT_LEGAL_HOLD(Level.ADMINISTER),
  BYPASS_GOVERNANCE_RETENTION(Level.ADMINISTER),
  LIST_MULTIPART_UPLOAD_PARTS(Level.READ),
  ABORT_MULTIPART_UPLOAD(Level.WRITE);

  /** What a user needs on the bucket to perform an action without the help of a policy. */
  public enum Level {
    READ,
    WRITE,
    /** To own the bucket, or the root role. */
    ADMINISTER
  }

  private final Level level;

  S3Action(Level level) {
    this.level = level;
  }

  public Level level() {
    return level;
  }

  /** Whether the action reads or changes the bucket's policy. */
  public boolean isOnPolicy() {
    return this == GET_BUCKET_POLICY || this == PUT_BUCKET_POLICY || this == DELETE_BUCKET_POLICY;
  }

  /** For example {@code s3:GetObject}. Policies match it without regard to case. */
  public String policyName() {
    if (this == LIFT_OBJECT_LEGAL_HOLD) {
      return PUT_OBJECT_LEGAL_HOLD.policyName();
    }
    StringBuilder name = new StringBuilder("s3:");
    for (String word : name().split("_", -1)) {
      name.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
    }
    return name.toString();
  }
}
