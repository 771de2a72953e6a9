package dev.trivet.cli.doctor;

/**
 * The result of one check.
 *
 * @param subject the item that was checked
 * @param found the actual value and the allowed value
 * @param next the remedy; empty if the check passed
 */
public record Check(Grade grade, String subject, String found, String next) {
  /** Works, works badly, does not work. */
  public enum Grade {
    OK,
    WARN,
    FAIL
  }

  static Check ok(String subject, String found) {
    return new Check(Grade.OK, subject, found, "");
  }

  static Check warn(String subject, String found, String next) {
    return new Check(Grade.WARN, subject, found, next);
  }

  static Check fail(String subject, String found, String next) {
    return new Check(Grade.FAIL, subject, found, next);
  }
}
