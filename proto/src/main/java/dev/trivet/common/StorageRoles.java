package dev.trivet.common;

import java.util.List;

/**
 * The built-in roles for volumes and buckets. They count from feature level 10 on, and need not be
 * added. Users from before that level have all of them, because they had these rights.
 */
public final class StorageRoles {
  public static final String BUCKET_CREATOR = "bucket-creator";

  /** Also allows raising a volume's quota, because a new volume needs none. */
  public static final String VOLUME_CREATOR = "volume-creator";

  /** An owner's rights for each volume and bucket that has no owner. */
  public static final String UNOWNED = "unowned-storage";

  public static final List<String> ALL = List.of(BUCKET_CREATOR, UNOWNED, VOLUME_CREATOR);

  private StorageRoles() {}
}
