package dev.trivet.swarm;

/** A Trivet user's name and password. */
public record Login(String user, String password) {
  @Override
  public String toString() {
    return user;
  }
}
