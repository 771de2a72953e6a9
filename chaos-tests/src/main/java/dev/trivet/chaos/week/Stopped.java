package dev.trivet.chaos.week;

/** The week cannot go on, because something does not converge, or a command keeps failing. */
final class Stopped extends RuntimeException {
  private static final long serialVersionUID = 1;

  Stopped(String message) {
    super(message);
  }
}
