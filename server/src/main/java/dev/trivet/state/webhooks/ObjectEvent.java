package dev.trivet.state.webhooks;

import dev.trivet.proto.webhooks.EventRule;
import java.util.List;

/** The changes of an object that a rule can select, with their names in S3. */
public enum ObjectEvent {
  PUT("ObjectCreated", "Put"),
  POST("ObjectCreated", "Post"),
  COPY("ObjectCreated", "Copy"),
  COMPLETE_UPLOAD("ObjectCreated", "CompleteMultipartUpload"),
  DELETE("ObjectRemoved", "Delete"),
  DELETE_MARKER("ObjectRemoved", "DeleteMarkerCreated"),
  EXPIRE("LifecycleExpiration", "Delete"),
  EXPIRE_MARKER("LifecycleExpiration", "DeleteMarkerCreated"),
  PUT_TAGS("ObjectTagging", "Put"),
  DELETE_TAGS("ObjectTagging", "Delete");

  private final String eventName;
  private final String selector;
  private final String wildcard;

  ObjectEvent(String group, String action) {
    this.eventName = group + ":" + action;
    this.selector = "s3:" + eventName;
    this.wildcard = "s3:" + group + ":*";
  }

  /** The name in a message, such as {@code ObjectCreated:Put}. */
  public String eventName() {
    return eventName;
  }

  /** The names by which a rule selects this event. */
  public List<String> selectors() {
    return List.of(wildcard, selector);
  }

  /** Whether a rule selects this event for a key. */
  public boolean matches(EventRule rule, String key) {
    return key.startsWith(rule.getPrefix())
        && key.endsWith(rule.getSuffix())
        && (rule.getEventsList().contains(wildcard) || rule.getEventsList().contains(selector));
  }
}
