package dev.trivet.internal;

/**
 * The role that marks the volume driver's user. It needs no permissions. From feature level 8 on,
 * its users may report a swarm's services, and if it has only one, that user owns the volumes that
 * root creates.
 */
public final class DriverRole {
  public static final String NAME = "volume-driver";

  private DriverRole() {}
}
