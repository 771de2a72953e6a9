package dev.trivet.installer.deployment;

/** A Trivet user's name and password. */
public record Account(String user, String password) {
  @Override
  public String toString() {
    return user;
  }
}
