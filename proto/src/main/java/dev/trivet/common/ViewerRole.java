package dev.trivet.common;

/**
 * The built-in role that sees every status, but no content and no secret. It counts from feature
 * level 11 on. A role that was added under this name replaces it, so an upgrade gives no user more
 * rights.
 */
public final class ViewerRole {
  public static final String NAME = "viewer";

  private ViewerRole() {}
}
