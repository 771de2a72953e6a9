package dev.trivet.common;

/**
 * The role that marks the volume driver's user. It needs no permissions. From feature level 8 on,
 * its users may report a swarm's services, and if it has only one, that user owns the volumes that
 * root creates. From level 10 on, they may create volumes, and use those without an owner.
 */
public final class DriverRole {
  public static final String NAME = "volume-driver";

  private DriverRole() {}
}
