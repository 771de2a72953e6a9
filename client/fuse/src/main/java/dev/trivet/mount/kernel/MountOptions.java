package dev.trivet.mount.kernel;

/**
 * What the kernel allows on a mount. Device nodes can never be opened.
 *
 * @param isReadOnly every change fails with EROFS
 * @param allowsSuid set-user-ID bits, set-group-ID bits and file capabilities take effect
 */
public record MountOptions(boolean isReadOnly, boolean allowsSuid) {
  public static final MountOptions DEFAULT = new MountOptions(false, false);
}
